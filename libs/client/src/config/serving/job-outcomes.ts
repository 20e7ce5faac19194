import {
  type CanaryJob,
  canaryJobsMax,
  type JobEntry,
  type JobRelease,
  outcomeReasonMax,
} from '@conclave/config-model';
import { documentsOf, inputsOf } from '../receiving/effective-document.js';
import { type NamespaceOutcomes } from './namespace-outcomes.js';
import { type Outcomes } from './outcomes.js';

/** One failure can be chance. */
const failuresToBlame = 2;

/** Turns the runs of scheduled jobs into outcomes of releases. */
export class JobOutcomes {
  /** The last failed run, for each job that counts against a release. */
  private readonly suspects = new Map<string, JobEntry>();

  /** For each job of the application, its result with the releases that it last ran with. */
  private readonly results = new Map<
    string,
    { readonly with: string; readonly hasFailed: boolean } | undefined
  >();

  constructor(private readonly outcomes: Outcomes) {}

  /** The result removes the job. */
  add(job: string): () => void {
    this.results.set(job, undefined);
    this.outcomes.changed();
    return () => this.results.delete(job);
  }

  /** Undefined without a gray release, so that runs cause no reports then. */
  onCanary(): readonly CanaryJob[] | undefined {
    const gray = this.results.size === 0 ? '' : grayOf(this.releases());
    if (gray === '') return undefined;
    return [...this.results].slice(0, canaryJobsMax).map(([name, result]) => {
      if (result?.with !== gray) return { name, state: 'not-run' };
      return { name, state: result.hasFailed ? 'failed' : 'succeeded' };
    });
  }

  /** The releases in use, each document once. */
  releases(): readonly JobRelease[] {
    const documents = this.outcomes.requested.flatMap(({ accepted }) => documentsOf(inputsOf(accepted)));
    const releases = documents.map(({ name, release: { head, gray } }) => ({
      ...{ name, release: String(head.release), hash: head.sha256.slice(0, 8) },
      ...(gray !== undefined && { isGray: true as const }),
    }));
    return [...new Map(releases.map((each) => [each.name, each])).values()];
  }

  /** A run says nothing about values that have changed since it began. */
  beginRun(job: string): (run: JobEntry, recent: readonly JobEntry[]) => void {
    const tested = this.outcomes.requested.flatMap((namespace) =>
      [...namespace.evidence].map(([document, evidence]) => ({
        ...{ namespace, document, evidence },
        change: evidence.health,
      })),
    );
    return (run, recent) => {
      if (this.outcomes.isStopping) return;
      const current = tested.filter(({ evidence, change }) => evidence.health === change);
      this.keepResult(job, run);
      if (run.state === 'succeeded') {
        // A run counts only as the first success, so that later runs cause no reports.
        for (const { evidence } of current)
          if (evidence.successes.isEmpty && evidence.health.state !== 'passed')
            evidence.successes.add('job', run);
        this.acquit(job);
      } else if (run.state === 'failed') {
        const { documents, failures } = verdictOn(run, recent);
        const blamed = current.filter(
          ({ document, evidence }) => documents.has(document) && !evidence.isUnused,
        );
        for (const { namespace, document } of blamed) this.blame(namespace, document, job, run, failures);
      }
      this.outcomes.changed();
    };
  }

  /** A later success with the same values clears a failure, on whichever instance. */
  observe(job: string, recent: readonly JobEntry[]): boolean {
    const failed = this.suspects.get(job);
    if (failed === undefined) return false;
    const hasRecovered = recent.some(
      (run) =>
        run.state === 'succeeded' && byStart(run, failed) > 0 && changedBetween(run, failed).length === 0,
    );
    const isCounted = this.outcomes.requested.some(({ evidence }) =>
      [...evidence.values()].some(({ failedJobs }) => failedJobs.has(job)),
    );
    if (isCounted && !hasRecovered) return true;
    this.acquit(job);
    this.outcomes.changed();
    return false;
  }

  private blame(
    namespace: NamespaceOutcomes,
    document: string,
    job: string,
    run: JobEntry,
    failures: number,
  ): void {
    const { failedJobs } = namespace.of(document);
    const reason = `the job '${job}' threw ${run.error ?? 'an error'}`.slice(0, outcomeReasonMax);
    const isFailure = failures >= failuresToBlame || failedJobs.has(job);
    failedJobs.set(job, isFailure ? reason : undefined);
    this.suspects.set(job, run);
  }

  private keepResult(job: string, { state, releases = [] }: JobEntry): void {
    if (!this.results.has(job) || (state !== 'succeeded' && state !== 'failed')) return;
    const [before, gray] = [this.results.get(job), grayOf(releases)];
    this.results.set(job, {
      with: gray,
      hasFailed: state === 'failed' || (before?.with === gray && before.hasFailed),
    });
  }

  private acquit(job: string): void {
    if (!this.suspects.delete(job)) return;
    for (const { evidence } of this.outcomes.requested)
      for (const { failedJobs } of evidence.values()) failedJobs.delete(job);
  }
}

/**
 * The documents that may have caused a failed run, and the failures in a row with its values. None is to blame if the
 * newest run with other values has failed too. After a success with the same values, only a gray release is: a job that
 * fails weeks later says nothing about a release.
 */
function verdictOn(
  failed: JobEntry,
  recent: readonly JobEntry[],
): { readonly documents: ReadonlySet<string>; readonly failures: number } {
  const others = recent.filter(
    ({ id, state, releases = [] }) =>
      id !== failed.id && (state === 'succeeded' || (state === 'failed' && releases.length > 0)),
  );
  const ended = [...others, failed].sort(byStart);
  const same = ended.filter((run) => changedBetween(run, failed).length === 0);
  const baseline = ended.findLast((run) => !same.includes(run));
  const lastSuccess = same.findLastIndex(({ state }) => state === 'succeeded');
  const failures = same.length - 1 - lastSuccess;
  if (failures === 0 || baseline?.state === 'failed') return { documents: new Set(), failures };
  const isNewer = baseline !== undefined && (lastSuccess < 0 || byStart(baseline, same[lastSuccess]!) > 0);
  if (isNewer) return { documents: new Set(changedBetween(baseline, failed)), failures };
  const gray = lastSuccess < 0 ? [] : (failed.releases ?? []).filter(({ isGray }) => isGray);
  return { documents: new Set(gray.map(({ name }) => name)), failures };
}

function changedBetween(
  { releases: before = [] }: JobEntry,
  { releases: after = [] }: JobEntry,
): readonly string[] {
  return after.flatMap(({ name, hash }) =>
    before.some((each) => each.name === name && each.hash !== hash) ? name : [],
  );
}

function grayOf(releases: readonly JobRelease[]): string {
  return releases.flatMap(({ name, hash, isGray }) => (isGray ? `${name} ${hash}` : [])).join();
}

function byStart(a: JobEntry, b: JobEntry): number {
  return (a.startedAt ?? 0) - (b.startedAt ?? 0);
}
