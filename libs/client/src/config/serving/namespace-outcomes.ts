import { type InstanceOutcome } from '@conclave/config-model';
import { type DocumentView } from '../model/document-view.js';
import { HealthVerdict } from './health-verdict.js';
import { Successes } from './successes.js';
import { changedDocuments } from './view-changes.js';
import { type ApplicationPhase } from '../../base/application-phase.js';

/** What has happened since the values from one document last changed. */
export interface Evidence {
  /** Replaced by every change of values that are in use, so it also identifies that change. */
  health: HealthVerdict;
  /** The changes that wait for a handler or a resource. */
  readonly pending: Set<Ticket>;
  /** The jobs that worked before, and have failed with the values. One that has failed repeatedly has a reason. */
  readonly failedJobs: Map<string, string | undefined>;
  successes: Successes;
  /** True while the values are those of the start. */
  isInitial: boolean;
  /** True when the newest release has changed no key that the application reads. */
  isUnused: boolean;
  /** True when the newest release has changed a value that the application may read without a restart. */
  hasLiveChanges: boolean;
  /** The phase of the application when the newest release arrived. Absent for its first one. */
  arrivedWhile?: ApplicationPhase['current'];
}

export function jobFailureOf({ failedJobs }: Pick<Evidence, 'failedJobs'>): string | undefined {
  return [...failedJobs.values()].find((reason) => reason !== undefined);
}

/** What receives the changes of a config class. Below, a handler is either. */
export type Receiver = 'handler' | 'resource';

/** A change that waits for one handler, by document. */
export interface Ticket {
  readonly changes: ReadonlyMap<string, HealthVerdict>;
  readonly cause: Receiver;
}

interface Failure {
  readonly cause: Receiver;
  readonly reason: string;
  readonly documents: ReadonlySet<string>;
}

/** `skipped`: the handler was not called. */
export type HandlerResult = 'succeeded' | 'skipped' | { readonly reason: string };

/** The outcomes of one requested namespace: that of its own release, and of each base's. All are named `app/namespace`. */
export class NamespaceOutcomes {
  /** The last view that no config class has rejected. */
  accepted: DocumentView | undefined;
  readonly evidence = new Map<string, Evidence>();
  /** By handler, until it succeeds. */
  readonly failures = new Map<object, Failure>();
  private delivered: DocumentView | undefined;
  /** The documents that have caused the last delivery. */
  private causes: readonly string[] = [];

  constructor(readonly name: string) {}

  of(document: string): Evidence {
    const evidence = this.evidence.get(document) ?? {
      ...{
        health: new HealthVerdict(false),
        pending: new Set<Ticket>(),
        failedJobs: new Map<string, string | undefined>(),
      },
      ...{ successes: new Successes(), isInitial: true, isUnused: false, hasLiveChanges: false },
    };
    this.evidence.set(document, evidence);
    return evidence;
  }

  /**
   * An accepted view also brings the releases that were rejected before, and they wait for its handlers too.
   *
   * @returns the documents in which an accepted view differs from the previous accepted one.
   */
  deliver(view: DocumentView, isAccepted: boolean): readonly string[] {
    const { name, delivered } = this;
    const accepted = isAccepted ? this.accepted : undefined;
    const since = (earlier?: DocumentView): readonly string[] =>
      earlier ? changedDocuments(name, earlier, view) : [];
    const changed = since(accepted);
    this.causes = delivered === accepted ? changed : [...new Set([...since(delivered), ...changed])];
    this.delivered = view;
    this.of(name);
    return changed;
  }

  /** @param isInitial true for a call with the first value, for which no base is to blame. */
  open(isInitial: boolean, cause: Receiver): Ticket {
    const documents = isInitial || this.causes.length === 0 ? [this.name] : this.causes;
    const ticket = { changes: new Map(documents.map((each) => [each, this.of(each).health])), cause };
    this.reopen([ticket]);
    return ticket;
  }

  /** Makes the documents of these tickets wait for their handler. */
  reopen(tickets: readonly Ticket[]): void {
    for (const ticket of tickets)
      for (const document of ticket.changes.keys()) this.of(document).pending.add(ticket);
  }

  /** A ticket can be settled again, as when a call that took too long succeeds after all. */
  settle(handler: { readonly cause: Receiver }, tickets: readonly Ticket[], result: HandlerResult): void {
    for (const ticket of tickets) {
      for (const [document, change] of ticket.changes) {
        const evidence = this.of(document);
        evidence.pending.delete(ticket);
        if (result === 'succeeded' && evidence.health === change)
          evidence.successes.add(handler.cause, handler);
      }
    }
    if (result === 'succeeded') this.failures.delete(handler);
    if (typeof result === 'string') return;
    const known = this.failures.get(handler)?.documents;
    // A base can belong to another team, whose release must not fail because this handler is broken already.
    const blamed = tickets
      .flatMap(({ changes }) => [...changes.keys()])
      .filter((document) => known === undefined || document === this.name);
    const documents = new Set([...(known ?? []), ...blamed]);
    this.failures.set(handler, { cause: handler.cause, reason: result.reason, documents });
  }

  /** The outcome for the values that are in use. */
  outcomeOf(document: string, healthChecks: number): InstanceOutcome {
    const { pending, health, successes, failedJobs } = this.of(document);
    const failure = [...this.failures.values()].find(({ documents }) => documents.has(document));
    const checked = healthChecks > 0 ? health.state : undefined;
    const [awaited] = pending;
    if (awaited !== undefined) return { state: 'in-progress', cause: awaited.cause };
    if (failure !== undefined) return { state: 'failed', cause: failure.cause, reason: failure.reason };
    const reason = jobFailureOf({ failedJobs });
    if (reason !== undefined) return { state: 'failed', cause: 'job', reason };
    if (checked === 'failed') return { state: 'failed', cause: 'health-check', reason: health.reason ?? '' };
    if (checked === 'due') return { state: 'in-progress', cause: 'health-check' };
    if (checked === 'inconclusive' || this.failures.size > 0)
      return { state: 'not-exercised', cause: 'unhealthy' };
    if (failedJobs.size > 0) return { state: 'not-exercised', cause: 'job' };
    if (checked === 'passed')
      return { state: 'working', checks: { ...successes.counts, 'health-check': healthChecks } };
    return successes.isEmpty
      ? { state: 'not-exercised', cause: 'unchecked' }
      : { state: 'working', checks: successes.counts };
  }
}
