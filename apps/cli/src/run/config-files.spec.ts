import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ConfigFiles } from './config-files.js';

function twoFiles() {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [first, second] = [join(folder, 'a/first'), join(folder, 'b/second')];
  const files = ConfigFiles.open([first, second]);
  files.replace(['old 1', 'old 2']);
  return { files, first, second };
}

it('touches no file when one of them cannot be written', () => {
  const { files, first, second } = twoFiles();
  const { ino } = statSync(first);
  rmSync(dirname(second), { recursive: true });
  expect(() => files.replace(['new 1', 'new 2'])).toThrow(`cannot write ${second}`);
  expect([readFileSync(first, 'utf8'), statSync(first).ino]).toEqual(['old 1', ino]);
  expect(readdirSync(dirname(first))).toEqual(['first']);
});

it('restores the earlier files when a later one cannot be replaced', () => {
  const { files, first, second } = twoFiles();
  rmSync(second);
  mkdirSync(second);
  expect(() => files.replace(['new 1', 'new 2'])).toThrow(`cannot write ${second}`);
  expect(readFileSync(first, 'utf8')).toBe('old 1');
  expect(readdirSync(dirname(second))).toEqual(['second']);
});
