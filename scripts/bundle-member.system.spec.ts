import { spawnSync } from 'node:child_process';
import {
  cpSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const repository = resolve(import.meta.dirname, '..');

/** A checkout whose server has one module that it loads late. */
function smallCheckout(): string {
  const root = mkdtempSync(join(tmpdir(), 'conclave-bundle-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['bin', 'scripts'])
    cpSync(join(repository, folder), join(root, folder), { recursive: true });
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
  for (const folder of ['apps/server/src', 'apps/server/dist/supervisor', 'apps/cli/dist'])
    mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, 'apps/server/dist/supervisor/member-center.js'), 'console.log("center");');
  writeFileSync(join(root, 'apps/cli/dist/get-main.js'), 'console.log("get");');
  writeFileSync(join(root, 'apps/cli/dist/config-main.js'), 'console.log("config");');
  writeFileSync(join(root, 'apps/server/dist/main.js'), 'export const load = () => import("./late.js");');
  return root;
}

it('never removes or overwrites in place a file that a running member may load', () => {
  const root = smallCheckout();
  const late = join(root, 'apps/server/dist/bundle/late.mjs');
  const build = (source: string) => {
    writeFileSync(join(root, 'apps/server/dist/late.js'), source);
    // Without its last file, the bundle counts as out of date.
    rmSync(join(root, 'apps/server/dist/bundle/package.json'), { force: true });
    return spawnSync(process.execPath, [join(root, 'scripts/bundle-member.mjs')], { encoding: 'utf8' });
  };
  expect(build('export const build = "first";')).toMatchObject({ status: 0 });
  const opened = join(root, 'opened');
  linkSync(late, opened);

  // A failed build stops at the moment at which a member would miss a removed file.
  expect(build('export const = ;').status).toBe(1);
  expect(readFileSync(late, 'utf8')).toContain('first');

  expect(build('export const build = "second";')).toMatchObject({ status: 0 });
  expect(readFileSync(late, 'utf8')).toContain('second');
  expect(readFileSync(opened, 'utf8')).toContain('first');
});
