import { Stream } from 'node:stream';
import { types } from 'node:util';
import { isObservable } from 'rxjs';
import { type ClientWarning } from '../../base/host.js';

/** The kinds of result whose work runs only when the caller consumes them. */
export type LazyKind = 'a stream' | 'a StreamableFile' | 'a generator' | 'an Observable';

/** Undefined for a finished result. It never starts the result's work. */
export function lazyKindOf(result: unknown): LazyKind | undefined {
  if (typeof result !== 'object' || result === null || types.isProxy(result)) return undefined;
  if (types.isGeneratorObject(result)) return 'a generator';
  if (isOpenStream(result)) return 'a stream';
  // The SDK's core must not import NestJS.
  if ('getStream' in result && 'getHeaders' in result) return 'a StreamableFile';
  return isObservable(result) ? 'an Observable' : undefined;
}

/** A stream that has ended has no work left, like the response that Express returns from `res.json()`. */
function isOpenStream(result: object): boolean {
  if (!(result instanceof Stream)) return Reflect.get(result, Symbol.toStringTag) === 'ReadableStream';
  const is = (property: string): boolean => Reflect.get(result, property) === true;
  return is('readable') || (is('writable') && !is('writableEnded'));
}

export function lazyResultWarning(title: string, kind: LazyKind): ClientWarning {
  return {
    code: 'work-outlives-lock',
    message: `${title} has returned ${kind}, whose work runs after the lock is released; consume it before you return, or use acquire() and release the lock when it ends`,
  };
}
