import { defaultVerdictBakeMs } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type StoredVerdict, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type DriverView } from '../evidence/driver-view.js';
import { bakedMs } from './bake.js';
import { boundedEvidence, evidenceOf } from './grouped-findings.js';
import { hasCrashed } from './findings.js';
import { nextDecisionMs, Observer } from './observer.js';
import { recoveryMs, recoveryOf } from './recovery.js';
import { changeOf, failedWork } from './release-work.js';
import { type VerdictWrites } from './verdict-writes.js';

/** A center that takes over later than this would observe something other than the release. */
const staleMs = 95_000;

/** What a concluded verdict gains. It is empty when there is nothing to add. */
export interface Addition extends Pick<
  VerdictRow,
  'recovery' | 'laterFailure' | 'requests' | 'restartWatch'
> {
  /** Findings that do not fail the release. */
  readonly warnings?: readonly StoredFinding[] | undefined;
}

/** Watches a release after its verdict: for the rest of its first minute, or until its rollback has shown an effect. */
export class FollowUp {
  readonly phase = 'follow-up';
  private readonly observer: Observer;

  constructor(
    private readonly fleet: DriverView,
    private readonly writes: VerdictWrites,
    row: VerdictRow,
  ) {
    const start = row.recovery === undefined ? row : { ...row, requests: { pasts: row.requests?.pasts } };
    this.observer = new Observer(fleet, start);
  }

  close(): void {
    this.observer.close();
  }

  /** Calls must not overlap. @returns when to call it again, if soon (resolves). */
  async advance(stored: StoredVerdict): Promise<number | void> {
    const { observer, fleet } = this;
    if (observer.signal.aborted) return;
    const { recovery, concludedAt = 0 } = stored.row;
    if (Math.abs(fleet.sources.clock.wall() - concludedAt) > staleMs)
      return this.end(stored, { recovery: recovery && 'unknown' });
    const pauseMs = await observer.tick(stored);
    if (pauseMs !== 0) return pauseMs;
    const addition = recovery === 'pending' ? await this.recovery(stored) : await this.laterFailure(stored);
    if (addition !== undefined) return this.end(stored, addition);
    const { row } = observer;
    return nextDecisionMs(
      recovery === 'pending'
        ? stored.row.observedMs + recoveryMs - row.observedMs
        : defaultVerdictBakeMs - bakedMs(row),
    );
  }

  private async end(stored: StoredVerdict, addition: Addition): Promise<void> {
    const { observer, writes, fleet } = this;
    if (await writes.endFollowUp(stored, addition, fleet.term.fence)) observer.close();
  }

  private async recovery({ row, modRevision }: StoredVerdict): Promise<Addition | undefined> {
    const { observer } = this;
    const numbers = new Map(row.rollback?.documents.map((each) => [formatRef(each), each.release]));
    const restored = row.documents.map((each) => ({ ...each, release: numbers.get(formatRef(each)) ?? '' }));
    const seen = await observer.look(restored, modRevision);
    const { findings, sample } = seen;
    if (findings.every((each) => each === undefined)) return { recovery: 'unknown' };
    const recovery = recoveryOf(row, seen, observer.work);
    if (recovery === 'ended' || observer.row.observedMs - row.observedMs >= recoveryMs) {
      const apps = row.requests?.apps?.map((each) => ({
        ...each,
        laterPoints: observer.row.requests?.apps?.find(({ app }) => app === each.app)?.points,
      }));
      return { recovery, requests: apps && { apps, findings: row.requests?.findings ?? [] } };
    }
    observer.work.follow({ ...changeOf(row, sample, false), stepBeganAt: row.concludedAt! });
    return undefined;
  }

  /** Failed handlers and checks are in the reports, so only crashes and failed work need this. */
  private async laterFailure({ createRevision }: StoredVerdict): Promise<Addition | undefined> {
    const { observer, fleet } = this;
    const { documents } = observer.row;
    const { findings, sample, hasBaseline } = await observer.look(documents, createRevision);
    const { row } = observer;
    if (!hasBaseline || findings.every((each) => each === undefined)) return {};
    const [lost = []] = findings
      .map((each = []) => each.filter((finding) => hasCrashed(finding) && finding.before === 'healthy'))
      .sort((a, b) => b.length - a.length);
    const crashes = lost.filter(({ state }) => state === 'failed').map(evidenceOf);
    const work = failedWork(row);
    if (crashes.length + work.length > 0) {
      const apps = new Set([...crashes, ...work].map(({ app }) => app));
      const laterFailure = {
        at: Math.floor(fleet.sources.clock.wall()),
        evidence: boundedEvidence(crashes, documents[0]!.app, 1),
        findings: work,
        namespaces: documents
          .filter((_, at) => findings[at]?.some(({ app }) => apps.has(app)))
          .map(formatRef),
      };
      return { laterFailure };
    }
    const isOpen = observer.work.hasSuspicion || lost.some(({ state }) => state === 'pending');
    if (bakedMs(row) >= defaultVerdictBakeMs && !isOpen) return {};
    observer.work.follow(changeOf(row, sample, false));
    return undefined;
  }
}
