import { type MemberProcess } from '../../members/member-process.js';

const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');
/** The keys of the config center begin with a slash, which sorts earlier. */
const ownKeys = { key: base64('0'), range_end: base64('\0') };
const names = ['a', 'a/b', '\xff\0', 'longer name'];

type Json = Readonly<Record<string, unknown>>;

/** Calls the JSON gateway, which every release has. Of the header, only the revision is returned. */
export async function post(
  { ownUrl }: MemberProcess,
  path: string,
  body: object = {},
  token?: string,
): Promise<Json> {
  const headers = token === undefined ? undefined : { authorization: token };
  const response = await fetch(`${ownUrl}/v3/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  const { header, ...result } = (await response.json()) as Json & { readonly header?: Json };
  if (!response.ok) throw new Error(`${path}: ${String(result['message'])}`);
  return { ...result, revision: header?.['revision'] };
}

/** Writes one of each kind of thing that a store keeps. */
export async function fillStore(member: MemberProcess): Promise<void> {
  const put = (key: string, value: string, lease = 0): Promise<Json> =>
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

/** What a client can read of `fillStore`, now and at earlier revisions. */
export async function readStore(member: MemberProcess, token?: string): Promise<Json> {
  const call = (path: string, body?: object): Promise<Json> => post(member, path, body, token);
  const keysAt = async (revision: number): Promise<unknown> =>
    (await call('kv/range', { ...ownKeys, revision }))['kvs'];
  const { keys, grantedTTL } = await call('lease/timetolive', { ID: 7, keys: true });
  const leases = (await call('lease/leases'))['leases'] as { ID: string }[];
  return {
    now: await keysAt(0),
    earlier: await keysAt(60),
    compacted: await keysAt(59).catch(String),
    leases: leases.filter(({ ID }) => ['7', '8'].includes(ID)),
    lease: { keys, grantedTTL },
  };
}
