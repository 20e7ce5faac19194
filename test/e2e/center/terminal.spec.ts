import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { beforeAll, expect, it } from 'vitest';
import { useFixture } from '../../behavior/behavior-fixture.js';
import { conclaveProgram } from '../../members/member-process.js';

const control = '\x1b[31m\x9b\n';
const name = { env: 'dev', app: 'shop', namespace: `x${control}forged` };
const ref = `shop/${name.namespace}`;
const fixture = useFixture();

beforeAll(async () => {
  const center = fixture.api;
  await center.createEnv({ name: 'dev' });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: name.namespace, format: 'json', isImported: true });
  for (const round of [1, 2]) {
    await center.editDraft(name, { set: { [`k${control}`]: round, value: control } });
    await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: name.namespace }] });
  }
});

it.each(['rollback --dry-run', 'rollback --to 9', 'release', 'history --output json'])(
  'escapes control characters in the output of %s',
  async (line) => {
    const { stdout, stderr } = await fixture.script(`conclave config ${line} '${ref}'`);
    expect(stdout.toString() + stderr).toContain('x\\u001b[31m\\u009b\\nforged');
    expect(stdout.toString() + stderr).not.toContain('\x1b');
  },
);

it('writes a value unchanged into a pipe', async () => {
  expect((await fixture.script(`conclave config get '${ref}' value`)).stdout.toString()).toBe(`${control}\n`);
});

it('keeps the password of CONCLAVE_USER out of the help', async () => {
  const { stdout } = await fixture.script('CONCLAVE_USER=ann:hunter2 conclave config get --help');
  expect(stdout.toString()).toContain('--user');
  expect(stdout.toString()).not.toContain('hunter2');
});

it.each([
  ['config', 'get', ref],
  ['config', 'watch', ref],
  ['server', '--help'],
])('exits quietly when the pipe of %s %s is closed', async (...words) => {
  const env = { ...process.env, CONCLAVE_CENTER_URL: fixture.url };
  const child = spawn(process.execPath, [conclaveProgram, ...words], { env, timeout: 50_000 });
  child.stdout.destroy();
  const [stderr, status] = await Promise.all([text(child.stderr), once(child, 'close')]);
  expect([stderr.replace(/^environment: .*\n/, ''), status]).toEqual(['', [0, null]]);
});
