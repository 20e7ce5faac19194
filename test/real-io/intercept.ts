import crypto from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/** Is called when an operation has ended. If it returns a promise, the operation's caller waits for that too. */
export type OnEnd = () => Promise<void> | undefined;

/** Is called when an operation starts. */
export type Interceptor = (operation: string, args: readonly unknown[]) => OnEnd;

type Method = (this: unknown, ...args: unknown[]) => unknown;

const cryptoOperations = [
  'checkPrime',
  'generateKey',
  'generateKeyPair',
  'generatePrime',
  'hkdf',
  'pbkdf2',
  'randomBytes',
  'randomFill',
  'randomInt',
  'scrypt',
  'sign',
  'verify',
];

/** A spec may install fake timers later. */
const setRealTimeout = setTimeout;

export function realDelay(ms: number): Promise<void> {
  return new Promise((resolve) => setRealTimeout(resolve, ms));
}

/** Passes the asynchronous file, crypto and compression calls of this thread through `interceptor`. */
export function interceptRealIo(interceptor: Interceptor): void {
  const zlib = process.getBuiltinModule('node:zlib');
  interceptCallbacks('fs', fs, withSyncVariant(fs), interceptor);
  interceptCallbacks('zlib', zlib, withSyncVariant(zlib), interceptor);
  interceptCallbacks('crypto', crypto, cryptoOperations, interceptor);
  interceptPromises('fs.promises', fs.promises, interceptor);
  interceptPromises('subtle', Object.getPrototypeOf(crypto.webcrypto.subtle) as object, interceptor);
  interceptFileHandles(interceptor);
  syncBuiltinESMExports();
}

function withSyncVariant(module: object): string[] {
  return Object.keys(module).filter((name) => `${name}Sync` in module);
}

function interceptCallbacks(
  label: string,
  module: object,
  names: readonly string[],
  interceptor: Interceptor,
): void {
  for (const name of names) {
    wrap(module, name, (call, args) => {
      const callback = args.at(-1);
      if (typeof callback !== 'function') return call(args);
      const onEnd = interceptor(`${label}.${name}`, args);
      const deliver = (...result: unknown[]): void => {
        const delay = onEnd();
        if (delay === undefined) Reflect.apply(callback, undefined, result);
        // In a tick of its own, an error of the callback stays an uncaught exception.
        else void delay.then(() => process.nextTick(callback, ...result));
      };
      try {
        return call([...args.slice(0, -1), deliver]);
      } catch (error) {
        void onEnd();
        throw error;
      }
    });
  }
}

function interceptPromises(label: string, target: object, interceptor: Interceptor): void {
  for (const name of Object.getOwnPropertyNames(target)) {
    if (name === 'constructor') continue;
    wrap(target, name, (call, args) => {
      const result = call(args);
      return result instanceof Promise ? result.finally(interceptor(`${label}.${name}`, args)) : result;
    });
  }
}

/** Node.js does not export the class of file handles, so the first handle reveals it. */
function interceptFileHandles(interceptor: Interceptor): void {
  let isIntercepted = false;
  wrap(fs.promises, 'open', async (call, args) => {
    const handle = await call(args);
    if (!isIntercepted) interceptPromises('FileHandle', Object.getPrototypeOf(handle) as object, interceptor);
    isIntercepted = true;
    // Each handle has its own `close`.
    interceptPromises('FileHandle', handle as object, interceptor);
    return handle;
  });
}

/** The proxy keeps the properties of a function, such as those that `promisify` reads. Accessors are left alone. */
export function wrap(
  target: object,
  name: string,
  around: (call: (args: unknown[]) => unknown, args: unknown[]) => unknown,
): void {
  const original: unknown = Object.getOwnPropertyDescriptor(target, name)?.value;
  if (typeof original !== 'function') return;
  const apply = (method: Method, receiver: unknown, args: unknown[]): unknown =>
    around((passed) => method.apply(receiver, passed), args);
  Reflect.set(target, name, new Proxy(original as Method, { apply }));
}
