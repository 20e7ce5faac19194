import { type CallOptions, type KvStore } from './base/kv-store.js';
import { type ExactNames, type Names, namesOf, type Remedies } from './base/unknown-options.js';
import { type ClientOptions, type CloseOptions, type ReadyOptions } from './client.js';
import { type Election } from './concurrency/elections/election.js';
import { type Held } from './concurrency/claims/held.js';
import { type Leadership } from './concurrency/elections/leadership.js';
import { type Elections, type Locks } from './concurrency/locks.js';
import { type DistributedMutex } from './concurrency/locks/mutex.js';
import { type ReadWriteLock } from './concurrency/locks/rwlock.js';
import { type MigrationOptions } from './concurrency/claims/scopes.js';
import { type Configs } from './config/configs.js';
import { type ConfigOptions } from './config/model/config-options.js';
import { type ResourceOptions } from './config/resources/resource.js';
import { type ChangeOptions } from './config/serving/change-handler.js';
import { type Kv } from './kv/kv.js';
import { deleteNames, putNames, rangeNames, readNames, selectionNames } from './kv/operations.js';
import { type TxnBuilder } from './kv/txn.js';
import { type Leases } from './lease/leases.js';
import { type ClusterApi } from './remote/cluster/cluster.js';
import { type Registration } from './services/registration.js';
import { type Schedules } from './services/schedules.js';
import { type Services } from './services/services.js';
import { type Topics } from './services/topics.js';
import { type Watches } from './watch/watches.js';

/** The options of an object's methods. `label` names the object in errors. */
export interface MethodOptions {
  readonly label: string;
  readonly names: Readonly<Record<string, Names | undefined>>;
  readonly remedies: Remedies;
}

type LastParameter<F> = F extends (...parameters: infer P) => unknown
  ? Required<P> extends readonly [...unknown[], infer Last]
    ? Last
    : never
  : never;

/** Compiles only if each method has exactly the options of its last parameter's type. */
function methodsOf<T>(label: string, remedies: Remedies = {}) {
  return <const N extends Readonly<Record<string, Names>>>(
    names: N & { readonly [M in keyof N]: M extends keyof T ? ExactNames<N[M], LastParameter<T[M]>> : never },
  ): MethodOptions => ({ label, names, remedies });
}

export const migrationNames = namesOf<MigrationOptions>()({ scope: true, migrateFrom: true });

export const configNames = namesOf<ConfigOptions>()({
  app: true,
  env: true,
  instanceId: true,
  labels: true,
  address: true,
  start: { mode: true, timeout: true, up: true },
  cache: true,
  overrideFile: true,
  moduleValues: true,
  environment: true,
  report: true,
  reportLocalValues: true,
  countRequests: true,
  build: true,
  appKey: true,
  secretKeys: true,
  holdRelease: true,
  liveVariables: true,
  restartOnly: true,
  restartsApplication: true,
  files: true,
});

/** Without `config`, whose options the Nest module takes at its top level. */
export const connectionNames = namesOf<Omit<ClientOptions, 'config'>>()({
  ...migrationNames,
  endpoints: true,
  auth: { username: true, password: true, token: true },
  tls: {
    ca: true,
    cert: true,
    key: true,
    caFile: true,
    certFile: true,
    keyFile: true,
    reloadEvery: true,
    serverName: true,
  },
  discovery: { every: true },
  keepalive: { time: true, timeout: true },
  dialTimeout: true,
  requestTimeout: true,
  requireLeader: true,
  monotonicReads: true,
  retryBudget: true,
  retry: { base: true, max: true, jitter: true },
  keyPrefix: true,
  clock: true,
  random: true,
  onWarning: true,
  telemetry: { tracer: true, activeSpan: true, meter: true, logger: true },
  transport: true,
  localCoordination: true,
});

export const changeNames = namesOf<ChangeOptions>()({
  keys: true,
  initial: true,
  debounce: true,
  concurrency: true,
  timeout: true,
});

export const resourceNames = namesOf<ResourceOptions<object, unknown>>()({
  name: true,
  keys: true,
  create: true,
  verify: true,
  dispose: true,
  drain: true,
  timeout: true,
  preflight: true,
});

export const clientNames = namesOf<ClientOptions>()({ ...connectionNames, config: configNames });
export const readyNames = namesOf<ReadyOptions>()({ signal: true, timeout: true });
export const closeNames = namesOf<CloseOptions>()({ drain: true, crashed: true });

const call = namesOf<CallOptions>()({ signal: true, timeoutMs: true });
const reading = { ...call, linearizable: true } as const;
const { sort: _sort, countOnly: _countOnly, ...unsorted } = rangeNames;
const page = { ...unsorted, ...call, pageSize: true } as const;
const watch = {
  ...selectionNames,
  fromRevision: true,
  initial: true,
  prevKv: true,
  filter: true,
  progress: true,
  trackKeys: true,
  signal: true,
} as const;
const lock = {
  ...migrationNames,
  ttl: true,
  margin: true,
  session: true,
  raw: true,
  value: true,
  reentry: true,
  releaseOnExit: true,
} as const;
const attempt = { signal: true, onQueued: true } as const;
const acquire = { ...attempt, wait: true } as const;
const participate = { value: true, cooldown: true, drain: true } as const;
const once = { ...migrationNames, ttl: true } as const;
const ofLock = 'pass it to mutex(), semaphore() or rwlock()';
const ofElection = 'pass it to election()';

export const methodOptions = {
  store: methodsOf<Required<KvStore>>('store')({
    range: call,
    rangeStream: call,
    put: call,
    deleteRange: call,
    txn: call,
    compact: call,
    leaseGrant: call,
    leaseRevoke: call,
    leaseTimeToLive: call,
    leaseLeases: call,
  }),
  cluster: methodsOf<ClusterApi>('cluster')({
    members: reading,
    status: call,
    call: { ...call, endpoint: true },
    snapshot: call,
  }),
  kv: methodsOf<Kv>('kv', {
    ttl: 'a key expires with its lease, so pass { lease } from leases.grant({ ttl })',
  })({
    get: { ...readNames, ...call },
    range: { ...rangeNames, ...call },
    put: { ...putNames, ...call },
    delete: { ...deleteNames, ...call },
    compact: { ...call, physical: true },
    pages: page,
    stream: page,
  }),
  txn: methodsOf<TxnBuilder>('txn')({ commit: call }),
  watch: methodsOf<Watches>('watch')({
    events: watch,
    iterate: { ...watch, highWaterMark: true },
    open: { ...watch, baseline: true, auditEveryMs: true },
    state: { codec: true, equals: true, onInvalid: true, cache: true, keepWarm: true, resyncEvery: true },
  }),
  leases: methodsOf<Leases>('leases')({
    grant: { ...call, ttl: true, margin: true },
    adopt: { ...call, margin: true },
    grantOnce: call,
    revoke: call,
    timeToLive: { ...call, keys: true },
    list: call,
  }),
  locks: methodsOf<Locks>('locks', {
    wait: 'pass it to acquire() or run() of the lock',
    maxHold: 'pass it to run() of the lock',
  })({
    mutex: lock,
    semaphore: { ...lock, limit: true },
    rwlock: lock,
    session: { ttl: true, margin: true, ...call },
  }),
  lock: methodsOf<DistributedMutex>('lock', { ttl: ofLock, scope: ofLock })({
    acquire,
    tryAcquire: attempt,
    run: { ...acquire, abortGrace: true, maxHold: true },
    hold$: acquire,
    queue: reading,
  }),
  rwlock: methodsOf<ReadWriteLock>('rwlock')({ queue: reading }),
  handle: methodsOf<Held>('handle')({ guardTxn: call, verify: call }),
  leadership: methodsOf<Leadership>('leadership')({ proclaim: call, resign: { to: true, drain: true } }),
  elections: methodsOf<Elections>('elections', { wait: 'pass it to campaign()' })({ election: lock }),
  election: methodsOf<Election>('election', { ttl: ofElection, scope: ofElection })({
    campaign: { ...acquire, value: true },
    leader: reading,
    candidates: call,
    participate: { ...participate, eligible$: true },
    resume: { margin: true, ...call },
    runAsLeader: { ...participate, onLost: true, signal: true },
  }),
  services: methodsOf<Services>('services')({
    register: { scope: true, id: true, address: true, metadata: true, ttl: true, healthy$: true },
    instances$: { scope: true, all: true },
  }),
  registration: methodsOf<Registration>('registration')({ update: { address: true, metadata: true } }),
  topics: methodsOf<Topics>('topics')({
    publish: { scope: true, keep: true },
    subscribe: { scope: true, after: true },
  }),
  schedules: methodsOf<Schedules>('schedules')({
    claim: once,
    markRunning: once,
    job: {
      ...once,
      parser: true,
      schedule: true,
      config: true,
      catchUp: true,
      maxHold: true,
      waitForCompletion: true,
    },
  }),
  config: methodsOf<Configs>('config')({
    whenLive: { timeout: true, signal: true },
    addValidator: { timeout: true, countsAsCheck: true },
    onChange: { ...changeNames, name: true },
    resource: resourceNames,
    value$: { codec: true, default: true },
  }),
} as const;
