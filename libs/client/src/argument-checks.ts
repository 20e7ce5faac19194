import { InvalidArgumentError } from './base/errors.js';
import { HeldStore } from './base/held-store.js';
import { areKnown, type OptionWarnings, unknownOptionError } from './base/unknown-options.js';
import { type ConclaveClient } from './client.js';
import { Election } from './concurrency/elections/election.js';
import { HeldClaim } from './concurrency/claims/held-claim.js';
import { LiveLeadership } from './concurrency/elections/live-leadership.js';
import { isLockNames } from './concurrency/locks/lock-names.js';
import { Elections, Locks } from './concurrency/locks.js';
import { DistributedMutex } from './concurrency/locks/mutex.js';
import { ReadWriteLock } from './concurrency/locks/rwlock.js';
import { ClientConfigs } from './config/client-configs.js';
import { Kv } from './kv/kv.js';
import { TxnBuilder } from './kv/txn.js';
import { ClientLeases } from './lease/client-leases.js';
import { type MethodOptions, methodOptions } from './option-names.js';
import { type ClusterApi } from './remote/cluster/cluster.js';
import { LiveRegistration } from './services/live-registration.js';
import { Schedules } from './services/schedules.js';
import { Services } from './services/services.js';
import { Topics } from './services/topics.js';
import { Watches } from './watch/watches.js';

/** Describes one argument of a method: its name, the text that says what it must be, and the check. */
interface Parameter {
  readonly name: string;
  readonly expected: string;
  fits(value: unknown): boolean;
}

/** `rejects` is true for methods that return a promise. All other methods throw. */
interface Signature {
  readonly rejects: boolean;
  /** True for a method that releases something, which an unknown option must not prevent. */
  readonly isRelease?: boolean;
  readonly parameters: readonly Parameter[];
}

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null;
const isText = (value: unknown): boolean => typeof value === 'string';
const isBytes = (value: unknown): boolean => isText(value) || ArrayBuffer.isView(value);
const isPlain = (value: unknown): boolean => isObject(value) && !Array.isArray(value) && !isBytes(value);

const text = (name: string): Parameter => ({ name, expected: 'a string', fits: isText });
const callback = (name: string): Parameter => ({
  name,
  expected: 'a function',
  fits: (value) => typeof value === 'function',
});
const whole = (name: string): Parameter => ({
  name,
  expected: 'a bigint, such as 5n',
  fits: (value) => typeof value === 'bigint',
});
const object = (name: string): Parameter => ({ name, expected: 'an object', fits: isPlain });
const key: Parameter = { name: 'key', expected: 'a string or a Uint8Array', fits: isBytes };
const value = (name: string): Parameter => ({
  name,
  expected: 'a string or a Uint8Array; convert other values with String(…) or JSON.stringify(…)',
  fits: isBytes,
});
const options: Parameter = {
  name: 'options',
  expected: 'an object, or omitted',
  fits: (given) => given === undefined || given === null || isPlain(given),
};
/** The method checks this argument itself. */
const unchecked: Parameter = { name: 'argument', expected: 'anything', fits: () => true };
const configClass: Parameter = {
  name: 'configClass',
  expected: 'a namespace, a class with @ConfigClass, or the result of configClass(…)',
  fits: (given) => isText(given) || typeof given === 'function' || isObject(given),
};

const promises = (...parameters: readonly Parameter[]): Signature => ({ rejects: true, parameters });
const gives = (...parameters: readonly Parameter[]): Signature => ({ rejects: false, parameters });
const releases = (...parameters: readonly Parameter[]): Signature => ({
  ...promises(...parameters),
  isRelease: true,
});

interface Checked {
  readonly methods: object;
  readonly signatures: Readonly<Record<string, Signature>>;
  readonly known: MethodOptions;
  /** The key of an instance in {@link warningsByOwner}. */
  readonly ownerOf: (instance: never) => object;
}

/** The parameter type only admits names of methods that exist. */
function checked<T extends object>(
  methods: T,
  known: MethodOptions,
  ownerOf: (instance: T) => object,
  signatures: { readonly [Name in keyof T]?: Signature },
): Checked {
  return { methods, known, ownerOf, signatures: { ...signatures } as Checked['signatures'] };
}

/**
 * A handle or a transaction is found through an object that it shares with its client, so creating one costs
 * nothing extra. The instances that only the SDK uses have no entry.
 */
const warningsByOwner = new WeakMap<object, OptionWarnings>();

const itself = (instance: object): object => instance;
const namespaceOf = (instance: object): object => Reflect.get(instance, 'names') as object;
const contextOf = (instance: object): object => Reflect.get(instance, 'context') as object;

/** Enables the check for unknown options on a client's methods. Those that release something warn instead of throwing. */
export function attachOptionWarnings(client: ConclaveClient, warnings: OptionWarnings): void {
  const { kv, locks, elections, config, store, cluster } = client;
  for (const owner of [namespaceOf(kv), contextOf(locks), contextOf(elections), config, store, cluster])
    warningsByOwner.set(owner, warnings);
}

const lockName: Parameter = {
  name: 'name',
  expected: 'a string, or a list that contains only strings; convert numeric IDs with String(…)',
  fits: isLockNames,
};

/**
 * The public methods with their parameters. Only values that the types forbid are refused here; the methods
 * check the rest.
 */
const table = (): readonly Checked[] => [
  ...storeMethods(),
  ...lockMethods(),
  ...serviceMethods(),
  configMethods(),
];

const storeMethods = (): readonly Checked[] => [
  checked(HeldStore.prototype, methodOptions.store, itself, {
    range: promises(unchecked, options),
    rangeStream: gives(unchecked, options),
    put: promises(unchecked, options),
    deleteRange: promises(unchecked, options),
    txn: promises(unchecked, options),
    compact: promises(unchecked, options),
    leaseGrant: promises(unchecked, options),
    leaseRevoke: releases(unchecked, options),
    leaseTimeToLive: promises(unchecked, options),
    leaseLeases: promises(options),
  }),
  checked(Kv.prototype, methodOptions.kv, namespaceOf, {
    get: promises(key, options),
    range: promises(key, options),
    put: promises(key, value('value'), options),
    delete: promises(key, options),
    compact: promises(whole('revision'), options),
    pages: gives(key, options),
    stream: gives(key, options),
  }),
  checked(TxnBuilder.prototype, methodOptions.txn, namespaceOf, { commit: promises(options) }),
  checked(Watches.prototype, methodOptions.watch, namespaceOf, {
    events: gives(key, options),
    iterate: gives(key, options),
    open: gives(key, options),
    state: gives(text('prefix'), options),
  }),
  checked(ClientLeases.prototype, methodOptions.leases, namespaceOf, {
    grant: promises(options),
    adopt: promises(whole('id'), options),
    grantOnce: promises(unchecked, options),
    revoke: releases(whole('id'), options),
    timeToLive: promises(whole('id'), options),
    list: promises(options),
  }),
];

const lockMethods = (): readonly Checked[] => [
  checked(Locks.prototype, methodOptions.locks, contextOf, {
    mutex: gives(lockName, options),
    semaphore: gives(text('name'), { ...object('options'), expected: 'an object, such as { limit: 3 }' }),
    rwlock: gives(text('name'), options),
    session: promises(options),
  }),
  checked(DistributedMutex.prototype, methodOptions.lock, contextOf, {
    acquire: promises(options),
    tryAcquire: promises(options),
    run: promises(callback('fn'), options),
    hold$: gives(options),
    queue: promises(options),
  }),
  checked(ReadWriteLock.prototype, methodOptions.rwlock, contextOf, { queue: promises(options) }),
  checked(HeldClaim.prototype, methodOptions.handle, contextOf, {
    guardTxn: promises(callback('build'), options),
    verify: promises(options),
  }),
  checked(LiveLeadership.prototype, methodOptions.leadership, contextOf, {
    proclaim: promises(value('value'), options),
    resign: releases(options),
  }),
  checked(Elections.prototype, methodOptions.elections, contextOf, {
    election: gives(text('name'), options),
  }),
  checked(Election.prototype, methodOptions.election, contextOf, {
    campaign: promises(options),
    leader: promises(options),
    candidates: promises(options),
    participate: gives(options),
    resume: promises(object('record'), options),
    runAsLeader: promises(callback('fn'), options),
  }),
];

const serviceMethods = (): readonly Checked[] => [
  checked(LiveRegistration.prototype, methodOptions.registration, contextOf, { update: promises(unchecked) }),
  checked(Services.prototype, methodOptions.services, contextOf, {
    register: promises(text('service'), object('options')),
    instances$: gives(text('service'), options),
  }),
  checked(Topics.prototype, methodOptions.topics, contextOf, {
    publish: promises(text('topic'), value('body'), options),
    subscribe: gives(text('topic'), options),
  }),
  checked(Schedules.prototype, methodOptions.schedules, contextOf, {
    job: gives(text('name'), callback('work'), object('options')),
    markRunning: promises(text('name'), options),
    claim: promises(
      text('name'),
      { name: 'dueAt', expected: 'a Date', fits: (given) => given instanceof Date },
      options,
    ),
  }),
];

const configRef: Parameter = {
  name: 'ref',
  expected: 'the result of `await config.ref(…)`',
  fits: (given) => isObject(given) && 'changes$' in (given as object),
};

const configMethods = (): Checked =>
  checked(ClientConfigs.prototype, methodOptions.config, itself, {
    ref: promises(configClass),
    current$: gives(text('namespace')),
    document$: gives(text('namespace')),
    whenLive: promises(options),
    close: promises(unchecked),
    onChange: gives(configRef, callback('handler'), options),
    resource: promises(configRef, object('options')),
    addValidator: gives(callback('validator'), options),
    value$: gives(text('key'), object('options')),
  });

let isDone = false;

/**
 * After the first client was made, methods of the SDK refuse arguments that their types forbid, which plain
 * JavaScript can pass by mistake. The error names the argument. They also reject unknown options.
 */
export function checkArgumentsOfMethods(): void {
  if (isDone) return;
  isDone = true;
  for (const one of table()) checkMethods(one);
}

/** Adds the same checks to the methods of one object. */
export function checkClusterArguments(cluster: ClusterApi): ClusterApi {
  checkMethods(
    checked(cluster, methodOptions.cluster, itself, {
      members: promises(options),
      status: promises(text('endpoint'), options),
      call: promises(text('method'), object('request'), options),
      snapshot: gives(options),
    }),
  );
  return cluster;
}

/** @throws InvalidArgumentError when `options` is not an object. */
export function checkClientOptions(given: unknown): void {
  const refusal = refusalOf([object('options')], [given]);
  if (refusal !== undefined) throw refusal;
}

function checkMethods({ methods, signatures, known, ownerOf }: Checked): void {
  for (const [name, signature] of Object.entries(signatures)) {
    const method: unknown = Reflect.get(methods, name);
    if (typeof method !== 'function') continue;
    const { rejects, isRelease = false, parameters } = signature;
    const names = known.names[name];
    const place = `${known.label}.${name}()`;
    const optionsAt = parameters.length - 1;
    const optionError = (instance: unknown, own: unknown): InvalidArgumentError | undefined => {
      if (names === undefined || areKnown(own, names)) return undefined;
      const warnings = warningsByOwner.get(ownerOf(instance as never));
      if (warnings === undefined) return undefined;
      if (!isRelease) return unknownOptionError(place, own, names, known.remedies);
      warnings.check(place, own, names);
      return undefined;
    };
    const guarded = function (this: unknown, ...given: unknown[]): unknown {
      const refusal = refusalOf(parameters, given) ?? optionError(this, given[optionsAt]);
      if (refusal !== undefined && rejects) return Promise.reject(refusal);
      if (refusal !== undefined) throw refusal;
      // JavaScript callers also write null for an option that they leave out.
      const passed = given.includes(null) ? given.map((one) => one ?? undefined) : given;
      return Reflect.apply(method, this, passed);
    };
    Object.defineProperty(methods, name, { value: guarded, writable: true, configurable: true });
  }
}

function refusalOf(
  parameters: readonly Parameter[],
  given: readonly unknown[],
): InvalidArgumentError | undefined {
  let at = 0;
  while (parameters[at]?.fits(given[at]) === true) at++;
  const parameter = parameters[at];
  if (parameter === undefined) return undefined;
  return new InvalidArgumentError(
    `${parameter.name}: is ${shown(given[at])}, and must be ${parameter.expected}`,
  );
}

function shown(given: unknown): string {
  if (given === undefined) return 'missing';
  if (given === null) return 'null';
  if (Array.isArray(given)) return 'a list';
  return typeof given === 'object' ? 'an object' : `a ${typeof given}`;
}
