import { applyPromotion, planPromotion, readEnvironments } from '@conclave/center-api';
import { importDocuments } from '@conclave/center-api/archive';
import { stringify } from 'yaml';
import { root } from '../../apps/center/src/testing/secret-world.js';
import { changedOutline, padded, type Server, textOf } from './documents.js';
import { type Draw } from './draw.js';
import { type EditingSession } from './editing-session.js';
import { check, checkSame, differing, effectiveOf, leavesOf, namedBy, replaced } from './oracle.js';

/** Imports the draft's values as a file from a repository would have them: without any secret. */
export async function importFile(session: EditingSession): Promise<void> {
  const { draw, world, id } = session;
  const { draft, conflicts } = session.state;
  if (conflicts.length > 0) return;
  const { servers, isAmbiguous } = changedServers((draft.tree['servers'] ?? []) as readonly Server[], draw);
  const values = { ...draft.tree, log: 'imported', ...(servers.length > 0 && { servers }) };
  const inherits = draft.bases.includes('shop/vault') && !draft.leaves.has('token');
  const blanks = inherits ? draw.pick({ token: '' }, { token: null }, { mail: { key: '' } }) : {};
  const file = JSON.parse(JSON.stringify({ ...values, ...blanks }, withoutPasswords)) as object;
  const content = padded(draft.format, draft.format === 'json' ? JSON.stringify(file) : stringify(file));
  const document = { ...id, file: 'file', format: draft.format as 'yaml', content };
  const request = (): Promise<unknown> =>
    importDocuments(world.client, [document], { env: id.env, overwrite: true });
  if (!(await session.attempt(`import \n${content}`, request, isAmbiguous))) return;
  await session.observe();
  const given = new Map(leavesOf(values));
  const actual = effectiveOf(session.state.draft, world.bases);
  const expected = replaced(effectiveOf(draft, world.bases), given, given.keys());
  for (const path of ['token', 'mail.key'])
    check(actual.get(path) === expected.get(path), 'import/replaces-inherited-secret', path);
  // An ambiguous item may lose its password. That it gets no other is checked after every step.
  checkSame(actual, replaced(expected, actual, isAmbiguous ? ['servers'] : []), 'import/changes-more');
  session.intentions.decideAll(session.state);
}

function withoutPasswords(name: string, value: unknown): unknown {
  return name === 'password' ? undefined : value;
}

/** A renamed host is certain only if nothing else changes. */
function changedServers(
  before: readonly Server[],
  draw: Draw,
): { readonly servers: readonly Server[]; readonly isAmbiguous: boolean } {
  let servers = [...before];
  if (servers.length > 1 && draw.chance(35)) servers.splice(draw.below(servers.length), 1);
  if (draw.chance(35)) servers.reverse();
  if (draw.chance(50)) servers = servers.map((server) => ({ ...server, pool: draw.pick(2, 5, 10) }));
  const hasOtherChange = JSON.stringify(servers) !== JSON.stringify(before);
  const renamed = draw.chance(30) ? draw.below(3) : -1;
  return {
    servers: servers.map((server, at) => (at === renamed ? { ...server, host: `${server.host}x` } : server)),
    isAmbiguous: hasOtherChange && servers[renamed] !== undefined,
  };
}

/** Releases a variant of the document in `dev`, with its own plain token, and promotes all or a part of it. */
export async function promote(session: EditingSession): Promise<void> {
  const { draw, world, id } = session;
  const { draft, current, conflicts } = session.state;
  if (conflicts.length > 0) return;
  const dev = { ...id, env: 'dev' };
  const outline = changedOutline(changedOutline(session.outline, draw), draw);
  const content = textOf({ ...outline, parts: { ...outline.parts, servers: 'token: dev-token\n' } });
  const { revision: seen } = await world.read(dev);
  await world.center.drafts.save(root, dev, {
    content,
    format: outline.format,
    seen,
    cleartextPaths: ['token'],
  });
  await world.center.releases.release(root, { env: 'dev', documents: [dev], skipUnchanged: true });
  const source = new Map(leavesOf((await world.read(dev)).current.tree));
  const target = new Map(leavesOf(current.tree));
  const path = draw.pick(undefined, undefined, 'cache', 'cache', 'logger', 'database', 'api');
  const prune = draw.chance(50);
  const selected = path === undefined ? undefined : namedBy(path, source, target);
  const options = { ...(path && { paths: [path] }), extends: false, prune, overwrite: true };
  const request = async (): Promise<unknown> =>
    applyPromotion(world.client, planPromotion(await readEnvironments(world.client, dev, id.env), options));
  // Other values of the target may be in the way: those in a replaced map, or those that share an anchor.
  const isCacheClear = prune && [...namedBy('cache', draft.leaves)].every((each) => target.has(each));
  const mayFail = selected === undefined || selected.size === 0 || (path === 'cache' && !isCacheClear);
  if (!(await session.attempt(`promote ${JSON.stringify(options)}\n${content}`, request, mayFail))) return;
  await session.observe();
  const before = effectiveOf(draft, world.bases);
  const isSecret = (each: string): boolean => `${target.get(each)} ${before.get(each)}`.includes('secret:');
  const actual = effectiveOf(session.state.draft, world.bases);
  if (isSecret('token') && !draft.leaves.has('token'))
    check(actual.get('token') === before.get('token'), 'promote/replaces-inherited-secret', 'token');
  const promoted = differing(source, target).filter(
    (each) => selected?.has(each) !== false && (source.has(each) || prune || each === path),
  );
  const plain = promoted.filter(
    (each) => !(each === 'servers' ? target.get(each)!.includes('secret:') : isSecret(each)),
  );
  checkSame(session.state.draft.leaves, replaced(draft.leaves, source, plain), 'promote/other-values');
  session.intentions.decideAll(session.state);
}
