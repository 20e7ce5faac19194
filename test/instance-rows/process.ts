import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type Socket } from 'node:net';
import { ClosedError } from '../../libs/client/src/base/errors.js';
import { type KvStore } from '../../libs/client/src/base/kv-store.js';
import { type Clock } from '../../libs/client/src/base/runtime.js';
import { type ClientOptions, type Connect } from '../../libs/client/src/client.js';
import { type FakeWorld } from '../../libs/client/src/testing/fake-client.js';

const streamMethods: readonly PropertyKey[] = ['watch', 'watchRange', 'leaseKeepAlive'];
let processes = 0;

/** The time and the connections of one process. After {@link kill}, it reaches neither the store nor the wrapper. */
export class SimulatedProcess {
  readonly name = `process-${++processes}`;
  readonly options: Pick<ClientOptions, 'random' | 'onWarning'> & { readonly clock: Clock };
  readonly connect: Connect;
  private isKilled = false;
  private readonly sockets: Socket[] = [];

  constructor(world: FakeWorld) {
    const { clock } = world;
    this.options = { clock, random: () => 0.5, onWarning: (warning) => void world.warnings.push(warning) };
    const store = this.untilKilled(world.store);
    this.connect = () => ({ store, network: world.connection.network() });
    subscribe('net.client.socket', this.onSocket);
  }

  kill(): void {
    this.isKilled = true;
    unsubscribe('net.client.socket', this.onSocket);
    for (const socket of this.sockets) socket.destroy();
  }

  private readonly onSocket = (message: unknown): void => {
    this.sockets.push((message as { readonly socket: Socket }).socket);
  };

  private untilKilled(store: KvStore): KvStore {
    const ignore = (): void => undefined;
    const stream = (open: () => object): object => {
      if (this.isKilled) return { send: ignore, cancel: ignore };
      const opened = open();
      const send: unknown = Reflect.get(opened, 'send');
      if (typeof send === 'function')
        Reflect.set(opened, 'send', (request: unknown) => this.isKilled || send.call(opened, request));
      return opened;
    };
    return new Proxy(store, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function') return member;
        return (...values: unknown[]) => {
          if (streamMethods.includes(name)) return stream(() => member.apply(target, values));
          return this.isKilled ? Promise.reject(new ClosedError()) : member.apply(target, values);
        };
      },
    });
  }
}
