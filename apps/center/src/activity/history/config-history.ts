import { CenterError } from '@conclave/center-api';
import { formatRef, type NamespaceId, type NamespaceRef, refText } from '@conclave/config-model';
import { type Layers } from '../../pipeline/changes/effective-values.js';
import { type ReleasedLayers, withPublicPast } from '../../pipeline/changes/released-layers.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { append } from '../../platform/namespace/link-graph.js';
import { type Moment, type PastRelease, type ReleaseChain } from '../../pipeline/changes/release-chain.js';

/** The namespaces of a history that were released together. */
export interface ReleaseGroup {
  readonly releases: readonly PastRelease[];
  readonly before: Moment;
  readonly after: Moment;
}

/** The past of some namespaces and of every base that they have had, as one caller may view it. It lives for one request. */
export class ConfigHistory {
  /** @param chains by `app/namespace`. */
  constructor(
    readonly subjects: readonly NamespaceId[],
    readonly chains: ReadonlyMap<string, ReleaseChain>,
    readonly layers: ReleasedLayers,
  ) {}

  get releases(): readonly PastRelease[] {
    return [...this.chains.values()].flatMap(({ releases }) => releases);
  }

  /** The rows of a large release are created one by one, so a group can span several revisions. */
  groups(): readonly ReleaseGroup[] {
    const groups = new Map<string, PastRelease[]>();
    for (const release of this.releases) {
      const { createdAt, group } = release.head;
      append(
        groups,
        group === undefined ? String(release.revision) : `${createdAt} ${[...group].join()}`,
        release,
      );
    }
    return [...groups.values()].map((releases) => {
      const revisions = releases.map(({ revision }) => revision).sort((a, b) => Number(a - b));
      const at = releases[0]!.head.createdAt;
      return {
        releases,
        before: { revision: revisions[0]! - 1n, at },
        after: { revision: revisions.at(-1)!, at },
      };
    });
  }

  /** Releases of exactly this time precede it. */
  momentAt(at: number): Moment {
    let last = 0n;
    for (const { head, revision } of this.releases)
      if (head.createdAt <= at && revision > last) last = revision;
    return { revision: last, at };
  }

  releaseAt(ref: NamespaceRef, moment: Moment): ReturnType<ReleaseChain['at']> {
    return this.chains.get(formatRef(ref))?.at(moment);
  }

  /** A namespace, and the bases that it had at a moment. */
  withBases(ref: NamespaceRef, moment: Moment): readonly NamespaceRef[] {
    const release = this.releaseAt(ref, moment);
    return typeof release === 'object' ? [ref, ...release.head.extends] : [ref];
  }

  /** True for a subject, and for a base that one had at this time. */
  isUsedAt(ref: NamespaceRef, at: number): boolean {
    if (!this.chains.has(formatRef(ref))) return false;
    const moment = this.momentAt(at);
    return this.subjects.some((subject) => includesRef(this.withBases(subject, moment), ref));
  }

  /** For a namespace of which the caller is not a viewer: true when the release is, or was, public. */
  async isVisible({ id, head }: PastRelease): Promise<boolean> {
    if ((await this.layers.at()(id))?.isVisible !== true) return false;
    return (
      head.number >=
      ((await this.layers.publicPast(id))?.from ?? this.chains.get(formatRef(id))!.current.number)
    );
  }

  at(moment: Moment): Layers {
    return withPublicPast(async (ref) => {
      const chain = this.chains.get(formatRef(ref));
      return chain && this.layers.inChain(chain, chain.at(moment));
    });
  }

  /** @throws CenterError `not-found` when the values of a namespace at this moment are unknown. */
  checkRetained(id: NamespaceRef, moment: Moment): void {
    const lost = this.withBases(id, moment).find((ref) => this.releaseAt(ref, moment) === 'unknown');
    if (lost === undefined) return;
    const since = this.chains.get(formatRef(lost))?.completeSince;
    throw historyTooShort(`the retained releases of ${refText(lost)} do not cover`, moment.at, since);
  }
}

/** @param problem the beginning of a sentence that ends with the time. */
export function historyTooShort(problem: string, at: number, since: number | undefined): CenterError {
  const remedy = since === undefined ? 'a later time' : `${new Date(since).toISOString()} or later`;
  const message = `${problem} ${new Date(at).toISOString()}; nothing was changed; choose ${remedy}`;
  return new CenterError({ code: 'not-found', reason: 'history-too-short', message });
}
