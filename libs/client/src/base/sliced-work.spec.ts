import { AsyncLocalStorage } from 'node:async_hooks';
import { config } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { VirtualClock } from '../testing/virtual-clock.js';
import { nextTurn } from './runtime.js';
import { SlicedWork, type Steps } from './sliced-work.js';

function scene() {
  const clock = new VirtualClock();
  const done: string[] = [];
  /** A job whose steps take half a slice each. */
  function* job(steps: string): Steps {
    for (const step of steps) {
      clock.stall(4);
      done.push(step);
      yield;
    }
  }
  return { clock, job, done: () => done.join(''), one: new SlicedWork(clock), other: new SlicedWork(clock) };
}

describe('sliced work', () => {
  it('shares one slice a turn, takes turns, and keeps the order of its jobs', async () => {
    const { job, done, one, other } = scene();
    one.add(job('abcde'));
    one.add(job('f'));
    other.add(job('XY'));
    for (const expected of ['ab', 'abcd', 'abcdXY', 'abcdXYef']) {
      expect(done()).toBe(expected);
      await nextTurn();
    }
  });

  it('counts work that a job starts within the same slice', async () => {
    const { clock, job, done, one, other } = scene();
    one.add(() => {
      clock.stall(4);
      other.add(job('abc'));
    });
    expect(done()).toBe('a');
    await nextTurn();
    expect(done()).toBe('abc');
  });

  it('lets at most 256 jobs wait', () => {
    const { job, done, one } = scene();
    for (let count = 0; count < 300; count++) one.add(job('a'));
    expect(done()).toHaveLength(300 - 256);
  });

  it('does nothing after a stop', async () => {
    const { clock, job, done, one } = scene();
    one.add(job('abcd'));
    one.stop();
    one.add(job('e'));
    await clock.settle();
    expect(done()).toBe('ab');
  });

  it('reports the error of a job, and goes on with the next one', async () => {
    const { job, done, one } = scene();
    const reported = new Promise((resolve) => (config.onUnhandledError = resolve));
    onTestFinished(() => void (config.onUnhandledError = null));
    one.add(() => {
      one.add(job('a'));
      throw new Error('refused');
    });
    expect(done()).toBe('a');
    expect(await reported).toEqual(new Error('refused'));
  });

  it('goes on in its own asynchronous context', async () => {
    const { job, one, other } = scene();
    const storage = new AsyncLocalStorage<string>();
    onTestFinished(() => storage.disable());
    storage.run('one', () => one.add(job('ab')));
    const seen = new Promise((resolve) =>
      storage.run('other', () => other.add(() => resolve(storage.getStore()))),
    );
    expect(await seen).toBe('other');
  });
});
