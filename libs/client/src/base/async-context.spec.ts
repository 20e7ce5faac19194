import { AsyncLocalStorage } from 'node:async_hooks';
import { range, take, tap } from 'rxjs';
import { expect, it } from 'vitest';
import { inSubscriberContext, withoutContext } from './async-context.js';

it('has an empty context that no callback can change', () => {
  const request = new AsyncLocalStorage<string>();
  withoutContext(() => request.enterWith('entered'));
  expect(request.run('caller', () => withoutContext(() => request.getStore()))).toBeUndefined();
  request.disable();
});

it('ends a synchronous source when its subscriber unsubscribes', () => {
  const produced: number[] = [];
  const source$ = range(1, 5).pipe(tap((value) => produced.push(value)));
  inSubscriberContext(source$).pipe(take(2)).subscribe();
  expect(produced).toEqual([1, 2]);
});
