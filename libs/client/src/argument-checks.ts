import { InvalidArgumentError } from './base/errors.js';
import { Election } from './concurrency/election.js';
import { HeldClaim } from './concurrency/held-claim.js';
import { LiveLeadership } from './concurrency/live-leadership.js';
import { isLockNames } from './concurrency/lock-names.js';
import { Elections, Locks } from './concurrency/locks.js';
import { DistributedMutex } from './concurrency/mutex.js';
import { ReadWriteLock } from './concurrency/rwlock.js';
import { ClientConfigs } from './config/client-configs.js';
import { Kv } from './kv/kv.js';
import { TxnBuilder } from './kv/txn.js';
import { ClientLeases } from './lease/client-leases.js';
import { type ClusterApi } from './remote/cluster/cluster.js';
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
const configClass: Parameter = {
  name: 'configClass',
  expected: 'a class with @ConfigClass, or the result of configClass(…)',
  fits: (given) => typeof given === 'function' || isObject(given),
};

const promises = (...parameters: readonly Parameter[]): Signature => ({ rejects: true, parameters });
const gives = (...parameters: readonly Parameter[]): Signature => ({ rejects: false, parameters });

interface Checked {
  readonly methods: object;
  readonly signatures: Readonly<Record<string, Signature>>;
}

/** The parameter type only admits names of methods that exist. */
function checked<T extends object>(
  methods: T,
  signatures: { readonly [Name in keyof T]?: Signature },
): Checked {
  return { methods, signatures: { ...signatures } as Checked['signatures'] };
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
  checked(Kv.prototype, {
    get: promises(key, options),
    range: promises(key, options),
    put: promises(key, value('value'), options),
    delete: promises(key, options),
    compact: promises(whole('revision'), options),
    pages: gives(key, options),
    stream: gives(key, options),
  }),
  checked(TxnBuilder.prototype, { commit: promises(options) }),
  checked(Watches.prototype, {
    events: gives(key, options),
    iterate: gives(key, options),
    open: gives(key, options),
    state: gives(text('prefix'), options),
  }),
  checked(ClientLeases.prototype, {
    grant: promises(options),
    adopt: promises(whole('id'), options),
    revoke: promises(whole('id'), options),
    timeToLive: promises(whole('id'), options),
    list: promises(options),
  }),
  checked(Locks.prototype, {
    mutex: gives(lockName, options),
    semaphore: gives(text('name'), { ...object('options'), expected: 'an object, such as { limit: 3 }' }),
    rwlock: gives(text('name'), options),
    session: promises(options),
  }),
  checked(DistributedMutex.prototype, {
    acquire: promises(options),
    tryAcquire: promises(options),
    run: promises(callback('fn'), options),
    hold$: gives(options),
    queue: promises(options),
  }),
  checked(ReadWriteLock.prototype, { queue: promises(options) }),
  checked(HeldClaim.prototype, { guardTxn: promises(callback('build'), options), verify: promises(options) }),
  checked(LiveLeadership.prototype, {
    proclaim: promises(value('value'), options),
    resign: promises(options),
  }),
  checked(Elections.prototype, { election: gives(text('name'), options) }),
  checked(Election.prototype, {
    campaign: promises(options),
    leader: promises(options),
    candidates: promises(options),
    participate: gives(options),
    resume: promises(object('record'), options),
    runAsLeader: promises(callback('fn'), options),
  }),
  checked(Services.prototype, {
    register: promises(text('service'), object('options')),
    instances$: gives(text('service'), options),
  }),
  checked(Topics.prototype, {
    publish: promises(text('topic'), value('body'), options),
    subscribe: gives(text('topic'), options),
  }),
  checked(Schedules.prototype, {
    markRunning: promises(text('name'), options),
    claim: promises(
      text('name'),
      { name: 'dueAt', expected: 'a Date', fits: (given) => given instanceof Date },
      options,
    ),
  }),
  configMethods(),
];

const configMethods = (): Checked =>
  checked(ClientConfigs.prototype, {
    ref: promises(configClass),
    current$: gives(text('namespace')),
    document$: gives(text('namespace')),
    whenLive: promises(options),
    addValidator: gives(callback('validator'), options),
    value$: gives(text('key'), object('options')),
  });

let isDone = false;

/**
 * After the first client was made, methods of the SDK refuse arguments that their types forbid, which plain
 * JavaScript can pass by mistake. The error names the argument.
 */
export function checkArgumentsOfMethods(): void {
  if (isDone) return;
  isDone = true;
  for (const one of table()) checkMethods(one);
}

/** Adds the same checks to the methods of one object. */
export function checkClusterArguments(cluster: ClusterApi): ClusterApi {
  checkMethods(
    checked(cluster, {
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

function checkMethods({ methods, signatures }: Checked): void {
  for (const [name, signature] of Object.entries(signatures)) {
    const method: unknown = Reflect.get(methods, name);
    if (typeof method !== 'function') continue;
    const { rejects, parameters } = signature;
    const guarded = function (this: unknown, ...given: unknown[]): unknown {
      const refusal = refusalOf(parameters, given);
      if (refusal !== undefined && rejects) return Promise.reject(refusal);
      if (refusal !== undefined) throw refusal;
      // JavaScript callers also write null for an option that they leave out.
      return Reflect.apply(method, this, given.includes(null) ? given.map((one) => one ?? undefined) : given);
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
