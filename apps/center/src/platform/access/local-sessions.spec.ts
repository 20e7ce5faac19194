import { expect, it } from 'vitest';
import { LocalSessions } from './local-sessions.js';

it('ends a session after its lifetime', () => {
  let now = 0;
  const sessions = new LocalSessions<string>(100, () => now);
  sessions.add('key', 'root');
  now = 99;
  expect(sessions.find('key')).toBe('root');
  now = 100;
  expect(sessions.find('key')).toBeUndefined();
});

it('ends the oldest session at capacity', () => {
  const sessions = new LocalSessions<number>(100, () => 0);
  for (let index = 0; index <= 1_000; index++) sessions.add(String(index), index);
  expect(['0', '1', '1000'].map((key) => sessions.find(key))).toEqual([undefined, 1, 1_000]);
});
