import { expect, it } from 'vitest';
import { type Environment } from './environment.js';
import { readOptions } from './server-options.js';

const hourly = { CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION: '1h' };
const periodic = (hours: number): object => ({ mode: 'periodic', retentionMs: hours * 3_600_000 });

function read(argv: readonly string[], env: Environment, file?: string): [object, string[]] {
  const { options, notices } = readOptions({
    argv,
    env,
    disk: { readText: () => file, holdsMember: () => false },
  });
  return [options.autoCompaction, notices.map(({ text }) => text)];
}

it.each([
  ['no other setting', [], {}, undefined, periodic(1)],
  ['unrelated flags', ['--name=a', '--auto-compaction-mode=periodic'], {}, undefined, periodic(1)],
  ['a file without retention', ['--config-file=c'], {}, '{"name":"a"}', periodic(1)],
  ['a flag', ['--auto-compaction-retention=2'], {}, undefined, periodic(2)],
  ['a flag that disables it', ['--auto-compaction-retention=0'], {}, undefined, { mode: 'off' }],
  ['a variable', [], { CONCLAVE_AUTO_COMPACTION_RETENTION: '3h' }, undefined, periodic(3)],
  ["etcd's variable", [], { ETCD_AUTO_COMPACTION_RETENTION: '4h' }, undefined, periodic(4)],
  ['a file', ['--config-file=c'], {}, '{"auto-compaction-retention":"5"}', periodic(5)],
])('combines the default retention with %s, without a warning', (_, argv, env, file, expected) => {
  expect(read(argv, { ...hourly, ...env }, file)).toEqual([expected, []]);
});

it('compacts only a nearly full store when no retention applies', () => {
  const whenFull = [{ mode: 'when-full' }, []];
  expect(read([], {})).toEqual(whenFull);
  expect(read([], { CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION: '' })).toEqual(whenFull);
  expect(read(['--auto-compaction-mode=revision'], hourly)).toEqual(whenFull);
});

it('names the variable when its value is invalid', () => {
  expect(() => read([], { CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION: 'soon' })).toThrow(
    /CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION.*must be a duration/s,
  );
});

it("does not warn about the CLI's variables", () => {
  expect(read([], { ...hourly, CONCLAVE_ENDPOINTS: 'a:1', CONCLAVE_CERT: 'c.pem' })[1]).toEqual([]);
  const ofConfig = { CONCLAVE_CENTER_URL: 'a:1', CONCLAVE_ENV: 'prod', CONCLAVE_AUTHOR: 'ci' };
  expect(read([], { ...hourly, ...ofConfig })[1]).toEqual([]);
});
