import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { Operator } from '../../e2e/cli/operator.js';
import { conclaveProgram, freePorts, hasProgram } from '../../members/member-process.js';
import { useFixture } from '../behavior-fixture.js';

const fixture = useFixture({ isLazy: true });
let cli: Operator;

beforeAll(async () => {
  cli = new Operator(fixture.member.address);
  for (const pair of ['r/a 3', 'r/b 1', 'r/c 2', 'r/a 4']) await cli.run(`put ${pair}`);
});

describe('get, put and del', () => {
  it
    .skipIf(!hasProgram('etcdctl'))
    .each([
      'get r/a',
      'get missing',
      'get r/ --prefix=true --limit 2',
      'get r/a r/c --rev=3',
      'get r/b --from-key --hex --limit=2',
      'get r/ --prefix --sort-by=value --order=DESCEND --print-value-only',
      'get r/a --prefix=false --consistency=s',
    ])('%s prints the same as etcdctl', async (line) => {
    const { stdout } = await promisify(execFile)('etcdctl', [
      `--endpoints=${fixture.member.address}`,
      ...line.split(' '),
    ]);
    expect(await cli.text(line)).toBe(stdout);
  });

  it('lists keys, counts them and prints JSON', async () => {
    expect(await cli.text('get r/ --prefix --keys-only')).toBe('r/a\nr/b\nr/c\n');
    expect(await cli.text('get r/ --prefix --count-only')).toBe('3\n');
    expect(await cli.json('get r/ --prefix --limit 1')).toMatchObject({
      count: '3',
      more: true,
      entries: [{ key: 'r/a', value: '4', createRevision: '2', modRevision: '5', version: '2' }],
    });
  });

  it('prints previous values, and accepts flag-like values after --', async () => {
    await cli.run('put -- d/1 --prefix=true');
    expect(await cli.text('put d/1 new --prev-kv')).toBe('OK\nd/1\n--prefix=true\n');
    expect(await cli.text('del d/ --prefix --prev-kv')).toBe('1\nd/1\nnew\n');
    expect(await cli.json('del d/1')).toMatchObject({ deleted: '0' });
  });

  it('escapes keys and values in a terminal, and uses base64 in JSON', async () => {
    await cli.run(['put', 'e\n\x1b[2J'], {
      input: Buffer.concat([Buffer.from('é\x1b\r\u202e\n\t'), Buffer.of(0x9b)]),
    });
    expect(await cli.text('get e --prefix', { typed: [] })).toBe(
      'e\\n\\u001b[2J\né\\u001b\\u000d\\u202e\n\t\\x9b\n',
    );
    expect(await cli.json('get e --prefix')).toMatchObject({
      entries: [{ key: 'e\n\x1b[2J', valueBase64: 'w6kbDeKArgoJmw==' }],
    });
  });

  it('passes every byte through pipes of the executable', async () => {
    const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, at) => at % 256));
    const conclave = (...words: string[]) =>
      promisify(execFile)(
        process.execPath,
        [conclaveProgram, '--endpoints', fixture.member.address, ...words],
        {
          encoding: 'buffer',
        },
      );
    const put = conclave('put', 'binary');
    put.child.stdin?.end(bytes);
    await put;
    expect((await conclave('get', 'binary', '--print-value-only')).stdout.equals(bytes)).toBe(true);
  });

  it.each([
    [['del', '', '--prefix'], 'the prefix is empty'],
    [['del', 'r/a', ''], 'the range end is empty'],
    [['del', 'r/a', 'r/z', '--prefix'], 'only one of'],
    [['get', 'r/a', '--rev', '1e3'], 'non-negative integer'],
    [['put', 'k', 'v', '--lease', 'xyz'], 'hexadecimal ID'],
    [['put', 'k', 'two', 'words'], 'too many arguments'],
    [['get', 'k', '--command-timeout', '5'], 'Expected a duration'],
    [['get', 'k', '--endpoints', 'a b'], 'host:port'],
  ])('rejects %j as a usage error', async (words, message) => {
    await expect(cli.run(words)).rejects.toThrow(new RegExp(`^exit 2: .*${message}`));
    expect(await cli.text('get r/ --prefix --count-only')).toBe('3\n');
  });
});

it.each(['get k', 'watch k', 'lease keep-alive 1', 'status'])(
  '%s fails when no member is reachable',
  async (line) => {
    const nowhere = new Operator(`127.0.0.1:${(await freePorts(1))[0]}`);
    await expect(nowhere.run(`${line} --command-timeout=200ms`)).rejects.toThrow(
      /^exit 1: .*check --endpoints/,
    );
  },
);

it('grants, renews and revokes a lease, which outlives each command', async () => {
  const { id } = await cli.json<{ id: string }>('lease grant 600');
  await cli.run(`put leased v --lease ${id}`);
  expect(await cli.json(`lease keep-alive ${id} --once`)).toEqual({ id, ttl: 600 });
  const renewing = cli.start(`lease keep-alive ${id}`);
  await expect.poll(() => renewing.stdout.toString()).toContain('renewed');
  void renewing.interrupt();
  expect(await renewing.exitCode).toBe(0);
  expect(await cli.text('lease list')).toBe(`${id}\n`);
  expect(await cli.text(`lease timetolive ${id} --keys`)).toMatch(
    /TTL\(600s\), remaining\(\d+s\)\nleased\n$/,
  );
  await cli.run(`lease revoke ${id}`);
  expect(await cli.text('get leased')).toBe('');
  for (const verb of ['timetolive', 'keep-alive', 'revoke'])
    await expect(cli.run(`lease ${verb} ${id}`)).rejects.toThrow(/^exit 1: .*expired/);
});

it('watches past and new changes until it is interrupted, but not from a compacted revision', async () => {
  const { revision } = await cli.json<{ revision: string }>('put w/a 1');
  const plain = cli.start(`watch w/ --prefix --rev ${revision}`);
  const json = cli.start(`watch w/a --rev ${BigInt(revision) + 1n} --prev-kv --output json`);
  await expect.poll(() => plain.stdout.toString()).toBe('PUT\nw/a\n1\n');
  const deletion = await cli.json<{ revision: string }>('del w/a');
  await expect.poll(() => plain.stdout.toString()).toBe('PUT\nw/a\n1\nDELETE\nw/a\n\n');
  await expect.poll(() => json.stdout.length).toBeGreaterThan(0);
  expect(JSON.parse(json.stdout.toString())).toEqual({
    type: 'delete',
    revision: deletion.revision,
    key: 'w/a',
    previousValue: '1',
  });
  for (const run of [plain, json]) void run.interrupt();
  expect(await Promise.all([plain.exitCode, json.exitCode])).toEqual([0, 0]);
  await cli.run(`compaction ${deletion.revision} --physical`);
  await expect(cli.run(`watch w/a --rev ${revision}`)).rejects.toThrow('no longer in the history');
});
