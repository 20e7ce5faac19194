import { of } from 'rxjs';
import { InvalidArgumentError } from './base/errors.js';
import { type Connect } from './client.js';
import { failingStore } from './memory/failing-store.js';
import { FakeStore } from './memory/fake-store.js';

/** An empty store that only this client uses. */
export const memoryConnection: Connect = (_options, { clock }) => ({
  store: new FakeStore(clock),
  network: {
    connection$: of({ kind: 'connected', endpoint: 'memory', clusterId: 1n, revision: 1n, raftTerm: 1n }),
    ready: () => Promise.resolve(),
    close: () => undefined,
  },
});

/** Every call fails at once and is not retried, so a process that lacks its URL never holds a lock or leads. */
export function missingConnection(reason: string): Connect {
  const failure = (): InvalidArgumentError =>
    new InvalidArgumentError(
      `there is no store, because ${reason}; connect one, use TestConclaveModule in a test, or pass localCoordination: 'memory' for a single process`,
    );
  return () => ({
    store: failingStore(failure),
    network: {
      connection$: of({ kind: 'idle' }),
      ready: () => Promise.reject(failure()),
      close: () => undefined,
    },
  });
}
