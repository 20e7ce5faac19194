import { type AfterVerdict, type ReleaseSummary } from '@conclave/center-api';
import { op, type StateView } from '@conclave/client';
import { formatRef, type NamespaceId, type ReleaseRow } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Observable } from 'rxjs';
import { StoreClient } from '../../platform/runtime/runtime.js';
import {
  decodeVerdictRow,
  numbersOf,
  openVerdictRoot,
  type StoredVerdict,
  verdictPath,
  verdictRoot,
  type VerdictRow,
} from './verdict-row.js';

export interface NamedRelease {
  readonly id: NamespaceId;
  readonly head: Pick<ReleaseRow, 'number' | 'group'>;
}

/** Each takes two of a transaction's operations. */
const releasesPerRead = 60;

/** Reads stored verdicts, for any caller. */
@Injectable()
export class VerdictRows {
  /** The pending verdicts, follow-ups and restart watches of all environments. An entry that this version cannot read is undefined. */
  readonly open$: Observable<StateView<VerdictRow | undefined>>;

  constructor(private readonly client: StoreClient) {
    const codec = { decode: (value: Uint8Array) => decodeVerdictRow(new TextDecoder().decode(value)) };
    this.open$ = client.watch.state(openVerdictRoot, { codec });
  }

  /** In the order of the releases. An automatic rollback and a promotion have none. */
  async of(releases: readonly NamedRelease[]): Promise<readonly (StoredVerdict | undefined)[]> {
    if (releases.length === 0) return [];
    const page = releases.slice(0, releasesPerRead);
    const paths = page.map(({ id, head }) =>
      verdictPath(id.env, head.group ?? new Map([[formatRef(id), head.number]])),
    );
    const { results } = await this.client.kv
      .txn()
      .do(...paths.flatMap((path) => [op.get(verdictRoot + path), op.get(openVerdictRoot + path)]))
      .commit();
    const found = page.map(({ id, head }, at) => {
      const [entry] = results
        .slice(2 * at, 2 * at + 2)
        .flatMap((each) => (each.kind === 'range' ? each.entries : []));
      const row = entry && decodeVerdictRow(entry.text);
      // After a purge, the key can belong to a new owner of the first namespace.
      if (entry === undefined || row === undefined || numbersOf(row).get(formatRef(id)) !== head.number)
        return undefined;
      return { row, createRevision: entry.createRevision, modRevision: entry.modRevision };
    });
    return [...found, ...(await this.of(releases.slice(releasesPerRead)))];
  }

  /** What a list shows about the verdict of each release. */
  async summariesOf(
    releases: readonly NamedRelease[],
    heads: { successor(release: { id: NamespaceId; number: bigint }): Promise<Successor> },
  ): Promise<readonly Pick<ReleaseSummary, 'verdict' | 'afterVerdict'>[]> {
    const summaries = (await this.of(releases)).map(async (stored, at) => {
      if (stored === undefined) return {};
      const { id, head } = releases[at]!;
      const afterVerdict = afterVerdictOf(stored.row, await heads.successor({ id, number: head.number }));
      return { verdict: stored.row.state, ...(afterVerdict && { afterVerdict }) };
    });
    return Promise.all(summaries);
  }
}

/** The next release of a namespace, if there is one. */
type Successor = Pick<ReleaseRow, 'restores'> | undefined;

export function afterVerdictOf(row: VerdictRow, successor: Successor): AfterVerdict | undefined {
  if (row.state !== 'working' && row.state !== 'untested') return undefined;
  return successor?.restores === undefined ? row.laterFailure && 'failed-later' : 'rolled-back';
}
