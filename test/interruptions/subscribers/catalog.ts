import { watchEvents, watchSignals } from './changes.js';
import { connection, endpoints, replacements } from './client-state.js';
import {
  currentDocument,
  document,
  refChanges,
  refCurrent,
  refSelection,
  snapshot,
  status,
} from './documents.js';
import { hold, leaseState, participation, sessionState, validity } from './holds.js';
import { instances, leader, mutexQueue, rwlockQueue } from './lists.js';
import { topic } from './messages.js';
import { plainValue, watchState } from './plain-keys.js';
import { registrationState } from './registrations.js';
import { type Subscribe } from './subscriber.js';

/** One entry for each row of the table of Observables in docs/reference/sdk.md. */
export const catalog = {
  'client.connection$': connection,
  'cluster.endpoints$': endpoints,
  'store.replaced$': replacements,
  'watch.events()': watchEvents,
  'watch.open()': watchSignals,
  'watch.state()': watchState,
  'config.value$()': plainValue,
  'config.document$()': document,
  'config.current$()': currentDocument,
  'config.snapshot$()': snapshot,
  'config.status$': status,
  'ref.current$': refCurrent,
  'ref.changes$': refChanges,
  'ref.select()': refSelection,
  'lease.state$': leaseState,
  'session.state$': sessionState,
  'lock.hold$()': hold,
  'lock.queue$()': mutexQueue,
  'rwlock.queue$()': rwlockQueue,
  'handle.validity$': validity,
  'election.observe()': leader,
  'election.participate()': participation,
  'services.instances$()': instances,
  'registration.state$': registrationState,
  'topics.subscribe()': topic,
} as const satisfies Record<string, Subscribe>;

export type ObservableName = keyof typeof catalog;

export const observableNames = Object.keys(catalog) as readonly ObservableName[];
