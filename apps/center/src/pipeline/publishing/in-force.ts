import { type ConclaveClient, op, type OperationResult } from '@conclave/client';
import {
  currentKey,
  type CurrentRow,
  decodeCurrent,
  decodeGray,
  grayKey,
  type NamespaceId,
  parseKey,
  rolloutOfRule,
} from '@conclave/config-model';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';

/** The state of a namespace before a release. */
export interface InForce {
  readonly current: CurrentRow | undefined;
  /** The revision of the row `current`; 0n when there is none. */
  readonly revision: bigint;
  /** The greatest number of any release row, including those that were never in force. */
  readonly lastNumber: bigint;
  /** The numbers of releases that gray releases refer to. */
  readonly needed: readonly bigint[];
  /** True when an instance tries a draft of the namespace. */
  readonly isTried: boolean;
  /** The keys of all gray releases of this namespace's rollout, if it spans several namespaces. */
  readonly rolloutKeys: readonly string[];
}

/** The prefix of the gray releases that belong to trials. Users cannot give a rule such a name. */
export function trialsPrefix(id: NamespaceId): string {
  return grayKey(id, 'trial:');
}

/** Reads the state of several namespaces, all at one revision. */
export async function readInForce(
  { kv }: Pick<ConclaveClient, 'kv'>,
  ids: readonly NamespaceId[],
): Promise<readonly InForce[]> {
  const { results } = await kv
    .txn()
    .do(
      ...ids.flatMap((id) => [
        op.get(currentKey(id)),
        op.range(releasesPrefix(id), {
          prefix: true,
          keysOnly: true,
          limit: 1,
          sort: { by: 'key', order: 'descend' },
        }),
        op.range(grayKey(id, 'x').slice(0, -1), { prefix: true }),
      ]),
    )
    .commit();
  return ids.map((_, index) => inForceOf(results.slice(index * 3, index * 3 + 3)));
}

function inForceOf(results: readonly OperationResult[]): InForce {
  const [current, newest, gray] = results.map((result) => (result.kind === 'range' ? result.entries : []));
  const row = current?.[0];
  const rules = (gray ?? []).map((entry) => decodeGray(entry.text, entry.key));
  const last = newest?.[0] === undefined ? undefined : parseKey(newest[0].key);
  return {
    current: row === undefined ? undefined : decodeCurrent(row.text),
    revision: row?.modRevision ?? 0n,
    lastNumber: last?.kind === 'release' ? last.number : 0n,
    needed: rules.map(({ release }) => release),
    isTried: rules.some(({ trial }) => trial !== undefined),
    rolloutKeys: (gray ?? []).flatMap((entry, at) => {
      const key = parseKey(entry.key);
      if (key?.kind !== 'gray' || rolloutOfRule(key.rule) === undefined) return [];
      return rules[at]!.group.map((ref) => grayKey({ ...ref, env: key.id.env }, key.rule));
    }),
  };
}
