import { expect } from 'vitest';
import { type RunningCommand } from '../e2e/server/running-command.js';

export const keyPrefix = 'written/';

/** Its arguments are the lock's TTL, and root's password for the writes if there is one. Input makes it acquire the lock again. */
export const lockWriterSource = `
import { setTimeout as delay } from 'node:timers/promises';
import { createClient } from '@conclave/client';
const [ttl, password] = process.argv.slice(2);
const options = { retry: { max: '500ms' } };
const locker = createClient(options);
const writer = password ? createClient({ ...options, auth: { username: 'root', password } }) : locker;
let keeps, count = 0;
process.stdin.on('data', () => (keeps = false));
for (;;) await locker.locks.mutex('writer', { ttl }).run(async (lock) => {
  console.log('token ' + lock.token);
  for (keeps = true; keeps; await delay(100)) {
    lock.assertHeld();
    const key = '${keyPrefix}' + process.pid + '-' + count++;
    await writer.kv.put(key, '').then(() => console.log('wrote ' + key), () => undefined);
  }
}).catch(() => delay(100));`;

const patience = { timeout: 120_000 };

/** An application that holds a lock and writes through any outage, and knows only its `CONCLAVE_URL`. */
export class LockWriter {
  private constructor(private readonly command: RunningCommand) {}

  /** @param command runs {@link lockWriterSource}. */
  static async of(command: RunningCommand): Promise<LockWriter> {
    await command.says('wrote ');
    return new LockWriter(command);
  }

  /** The keys of all acknowledged writes. */
  get written(): string[] {
    return this.printed('wrote');
  }

  /** The fencing token of each acquisition. */
  get tokens(): bigint[] {
    return this.printed('token').map(BigInt);
  }

  /** Waits for a write that began after this call. */
  async expectProgress(): Promise<void> {
    const before = this.written.length;
    await expect.poll(() => this.written.length, patience).toBeGreaterThan(before + 1);
  }

  /** Has the lock acquired again, and checks that no token so far was lower than an earlier one. */
  async expectHigherToken(): Promise<void> {
    await this.expectProgress();
    const before = this.tokens.length;
    this.command.write('\n');
    await expect.poll(() => this.tokens.length, patience).toBeGreaterThan(before);
    const { tokens } = this;
    expect(tokens.filter((token, index) => token <= (tokens[index - 1] ?? 0n))).toEqual([]);
  }

  stop(): Promise<void> {
    return this.command.stop('SIGKILL');
  }

  private printed(word: string): string[] {
    return [...this.command.output.matchAll(new RegExp(`^${word} (.*)\\n`, 'gm'))].map(([, value]) => value!);
  }
}
