import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readLink } from '@conclave/center/member';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { AdministratorLinkFile, administratorLinkOf } from './administrator-link.js';

let folder: string;
let clock: ManualClock;
let link: AdministratorLinkFile;
let isEnabled = false;
const told: object[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-link-'));
  clock = new ManualClock();
  isEnabled = false;
  told.length = 0;
  const logger = {
    debug: vi.fn(),
    info: (_: string, fields = {}) => told.push(fields),
    warn: vi.fn(),
    error: vi.fn(),
  };
  link = new AdministratorLinkFile(administratorLinkOf(folder), 'http://a/console/', () => isEnabled, {
    clock,
    logger,
  });
});

afterEach(() => {
  link.stop();
  rmSync(folder, { recursive: true });
});

const file = (): string => administratorLinkOf(folder);
const secret = (): string | undefined => readLink(readFileSync(file(), 'utf8'))?.secret;

/** A check sets its next timer only after its file operations have ended. */
async function checked(): Promise<void> {
  await vi.waitFor(() => expect(clock.pending).toBe(1));
}

async function advance(ms: number): Promise<void> {
  clock.advance(ms);
  await checked();
}

it('gives a link for fifteen minutes, and then another one', async () => {
  link.start();
  await checked();
  expect(statSync(file()).mode & 0o777).toBe(0o600);
  expect(readFileSync(file(), 'utf8')).toMatch(/^http:\/\/a\/console\/-\/first-administrator#[\w-]{43}\n/);
  expect(told).toEqual([{ file: file() }]);
  const first = secret();
  await advance(15 * 60_000 - 1_000);
  expect(secret()).toBe(first);
  await advance(1_000);
  expect(secret()).not.toBe(first);
  expect(told).toHaveLength(1);
});

it('takes the link away when the store has users, and gives one when it has none again', async () => {
  link.start();
  await checked();
  expect(existsSync(file())).toBe(true);
  isEnabled = true;
  await advance(1_000);
  expect(existsSync(file())).toBe(false);
  isEnabled = false;
  await advance(1_000);
  expect(existsSync(file())).toBe(true);
});
