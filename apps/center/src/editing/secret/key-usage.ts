import { CenterError } from '@conclave/center-api';
import { compare, type Comparison } from '@conclave/client';
import {
  currentKey,
  dataKeyIdsIn,
  decodeRelease,
  draftKey,
  type NamespaceId,
  namespacePrefix,
  refText,
  secretsOf,
} from '@conclave/config-model';
import { readInForce } from '../../pipeline/publishing/in-force.js';
import { frozenPrefixOf } from '../../platform/namespace/frozen-keys.js';
import { currentVersion, readNamespace, releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { entriesUnder } from './entries-under.js';

const abortedHolder = 'a secret whose aborted change is in the draft';
const remedies = {
  'a rollout or trial': 'finish or abort the rollout or trial first',
  'a release in progress': 'try again when that release has finished',
  [abortedHolder]:
    'set the secrets again that `conclave config diff` lists as aborted, or discard the draft in the console, then rotate again and release',
  'the current release': 'release the draft of the rotation first, or rotate again if that draft is gone',
  'the draft': 'release or discard the draft first',
} as const;

type Holder = keyof typeof remedies;

/** What needs some data keys of a namespace. */
export interface KeyUsage {
  readonly holders: ReadonlySet<Holder>;
  /** The earlier releases, which only a rollback needs. */
  readonly releases: readonly bigint[];
  /** They fail if the draft, the current release or a gray release has changed since. */
  readonly conditions: readonly Comparison[];
}

export async function usageOf(
  client: StoreClient,
  id: NamespaceId,
  keyIds: readonly string[],
): Promise<KeyUsage> {
  const uses = (text = ''): boolean => dataKeyIdsIn(text).some((keyId) => keyIds.includes(keyId));
  const { revision, entries } = await client.kv.range(namespacePrefix(id), { prefix: true });
  const stored = await readNamespace(client, id);
  const { draft, current } = stored;
  const [inForce] = await readInForce(client, [id]);
  const holders = new Set<Holder>();
  if (uses(current?.content)) holders.add('the current release');
  // A release leaves these paths out, so it keeps their old ciphertext.
  const withheld = secretsOf(currentVersion(stored)).filter(({ path }) =>
    draft?.row.aborted?.paths.includes(path),
  );
  if (withheld.some(({ text }) => uses(text))) holders.add(abortedHolder);
  if (uses(draft?.row.content)) holders.add('the draft');
  if (entries.some(({ key, text }) => key !== currentKey(id) && uses(text)))
    holders.add('a rollout or trial');
  // An aborted rollout's content is in neither the gray releases nor the draft until it has been restored.
  for await (const { text } of entriesUnder(client, frozenPrefixOf(id.env)))
    if (uses(text)) holders.add('a rollout or trial');
  const releases: bigint[] = [];
  for await (const { text, lease } of entriesUnder(client, releasesPrefix(id))) {
    if (!uses(text)) continue;
    const { number } = decodeRelease(text);
    if (number === current?.row.release) holders.add('the current release');
    else if (inForce!.needed.includes(number)) holders.add('a rollout or trial');
    else if (lease !== 0n) holders.add('a release in progress');
    // Later releases are merged into a draft by comparing both with its base.
    else if (number === draft?.row.basedOn) holders.add('the draft');
    else releases.push(number);
  }
  const conditions = [
    compare.modRevision(draftKey(id)).equals(draft?.revision ?? 0n),
    compare.modRevision(namespacePrefix(id), { prefix: true }).lessThan(revision + 1n),
  ];
  return { holders, releases, conditions };
}

/** Names everything that needs the keys, and the next step. `field` is set when deleting releases is enough. */
export function keysNeededError(id: NamespaceId, { holders, releases }: KeyUsage): CenterError {
  const active = (Object.keys(remedies) as Holder[]).filter((holder) => holders.has(holder));
  const earlier = `${releases.length === 1 ? 'release' : 'releases'} ${releases.join(', ')}`;
  const names = [...active, ...(releases.length === 0 ? [] : [earlier])].join(' and ');
  const problem = `earlier data keys of ${refText(id)} are still needed by ${names}; nothing was retired`;
  if (active[0] !== undefined)
    return new CenterError({ code: 'conflict', message: `${problem}; ${remedies[active[0]]}` });
  const message = `${problem}; delete that history with the keys (--purge-releases), after which you cannot roll back to it`;
  return new CenterError({ code: 'conflict', message, field: 'purgeReleases' });
}
