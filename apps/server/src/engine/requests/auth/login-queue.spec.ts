import { describe, expect, it } from 'vitest';
import { LoginQueue } from './login-queue.js';

/** Logins that are checked only when the test says so. */
function opened() {
  let now = 0;
  const queue = new LoginQueue(() => now);
  const checked: string[] = [];
  const refused: string[] = [];
  let answer: ((isRight: boolean) => void) | undefined;
  const add = (address: string, name: string, isHopeless = false): void =>
    queue.add({
      address,
      name,
      isHopeless,
      check: () => {
        checked.push(`${address} ${name}`);
        return new Promise((resolve) => (answer = resolve));
      },
      refuse: () => refused.push(`${address} ${name}`),
    });
  const finish = async (isRight: boolean): Promise<void> => {
    answer?.(isRight);
    await Promise.resolve();
  };
  return { add, finish, checked, refused, wait: (ms: number) => void (now += ms) };
}

describe('logins', () => {
  it('take turns by address, and by name within an address', async () => {
    const { add, finish, checked } = opened();
    for (const name of ['a', 'a', 'a', 'b']) add('1', name);
    add('2', 'c');
    add('2', 'c');
    for (let turn = 0; turn < 5; turn++) await finish(true);
    expect(checked).toEqual(['1 a', '2 c', '1 a', '2 c', '1 b', '1 a']);
  });

  it('from an address that was not there before come first, however many wait', async () => {
    const { add, finish, checked } = opened();
    for (let address = 0; address < 250; address++) for (const name of ['a', 'b']) add(String(address), name);
    await finish(false);
    add('new', 'x');
    await finish(false);
    expect(checked.at(-1)).toBe('new x');
  });

  it('of a user and an address with a wrong password come last, for a while', async () => {
    const { add, finish, checked, wait } = opened();
    add('1', 'a');
    await finish(false);
    add('3', 'z');
    add('1', 'a');
    add('1', 'b');
    add('2', 'c');
    for (let turn = 0; turn < 4; turn++) await finish(true);
    expect(checked).toEqual(['1 a', '3 z', '2 c', '1 b', '1 a']);
    add('1', 'a');
    await finish(false);
    wait(60_000);
    add('4', 'z');
    add('1', 'a');
    await finish(true);
    expect(checked.slice(-2)).toEqual(['4 z', '1 a']);
  });

  it('that are certainly wrong come last, also from one address', async () => {
    const { add, finish, checked } = opened();
    for (let count = 0; count < 10; count++) add('1', 'a', true);
    add('1', 'b');
    for (let turn = 0; turn < 2; turn++) await finish(false);
    expect(checked).toEqual(['1 a', '1 b', '1 a']);
  });

  it('of one user and address are refused when too many wait, some with each check, and others are not', async () => {
    const { add, finish, refused } = opened();
    for (let count = 0; count < 40; count++) add('1', 'a');
    add('1', 'b');
    add('2', 'a');
    expect(refused).toHaveLength(0);
    await finish(true);
    expect(refused).toHaveLength(16);
    await finish(true);
    expect(refused).toEqual(Array.from({ length: 23 }, () => '1 a'));
  });
});
