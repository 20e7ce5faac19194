import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';

/** The releases with a data format of their own. */
const commits = ['452b565'];
const archiveOf = (commit: string): string =>
  join(repositoryRoot, 'test', 'e2e', 'server', 'released-data', `${commit}.tar.gz`);

const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');
const everything = { key: base64('\0'), range_end: base64('\0') };
const names = ['a', 'a/b', '\xff\0', 'longer name'];

type Answer = Readonly<Record<string, unknown>>;

async function post(member: MemberProcess, path: string, body: object = {}): Promise<Answer> {
  const response = await fetch(`${member.ownUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const { header, ...answer } = (await response.json()) as Answer & { readonly header?: Answer };
  expect(response.status, `${path}: ${JSON.stringify(answer)}`).toBe(200);
  return { ...answer, revision: header?.['revision'], cluster: header?.['cluster_id'] };
}

/** Writes one of each kind of thing that a store keeps. */
async function fill(member: MemberProcess): Promise<void> {
  const put = (key: string, value: string, lease = 0): Promise<Answer> =>
    post(member, 'kv/put', { key: base64(key), value: base64(value), lease });
  for (let round = 0; round < 25; round++) for (const name of names) await put(name, `${name} ${round}`);
  await post(member, 'kv/compaction', { revision: 60, physical: true });
  await put('empty', '');
  await put('large', 'x\0\xff'.repeat(50_000));
  for (const ID of [7, 8]) {
    // These leases outlive every release.
    await post(member, 'lease/grant', { ID, TTL: 9_000_000_000 });
    for (const key of ['x', 'y']) await put(`leased/${ID}/${key}`, 'v', ID);
  }
  await post(member, 'lease/revoke', { ID: 8 });
  const deletion = { request_delete_range: { key: base64('a/b') } };
  const addition = { request_put: { key: base64('added'), value: base64('v') } };
  await post(member, 'kv/txn', { success: [deletion, addition] });
}

/** Everything that a client can read, now and at an earlier revision. */
async function read(member: MemberProcess): Promise<unknown> {
  const lease = await post(member, 'lease/timetolive', { ID: 7, keys: true });
  const compacted = await fetch(`${member.ownUrl}/v3/kv/range`, {
    method: 'POST',
    body: JSON.stringify({ ...everything, revision: 59 }),
  });
  return {
    now: await post(member, 'kv/range', everything),
    earlier: await post(member, 'kv/range', { ...everything, revision: 60 }),
    compacted: ((await compacted.json()) as Answer)['message'],
    leases: await post(member, 'lease/leases'),
    lease: { keys: lease['keys'], grantedTTL: lease['grantedTTL'] },
  };
}

/**
 * Makes the archive of a release that has none yet, with its own program. The member is killed, so that the end of
 * the log is not in the store.
 */
async function keepDataOf(commit: string, program: string): Promise<void> {
  const member = await MemberProcess.create('conclave');
  member.program = program;
  try {
    await member.start();
    await fill(member);
    await member.stop('SIGKILL');
    mkdirSync(dirname(archiveOf(commit)), { recursive: true });
    execFileSync('tar', ['czSf', archiveOf(commit), '-C', member.directory, 'data']);
  } finally {
    await member.remove();
  }
}

it.each(commits)('opens what %s stored, whole', async (commit) => {
  if (!existsSync(archiveOf(commit))) await keepDataOf(commit, releasedProgram(commit));
  const directory = mkdtempSync(join(tmpdir(), 'conclave-released-data-'));
  execFileSync('tar', ['xzf', archiveOf(commit), '-C', directory]);
  const [old, same] = [
    await MemberProcess.create('conclave', { directory }),
    await MemberProcess.create('conclave'),
  ];
  try {
    await Promise.all([old.start(), same.start()]);
    // A new store with the same requests has the same content.
    await fill(same);
    const [kept, made] = [await read(old), await read(same)];
    const withoutCluster = (answer: unknown): unknown =>
      JSON.parse(JSON.stringify(answer, (name, value: unknown) => (name === 'cluster' ? undefined : value)));
    expect(withoutCluster(kept)).toEqual(withoutCluster(made));
    expect(kept).toMatchObject({ now: { count: '8' }, lease: { grantedTTL: '9000000000' } });
  } finally {
    await old.remove();
    await same.remove();
  }
});
