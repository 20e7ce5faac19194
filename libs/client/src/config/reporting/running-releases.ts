import { type AppliedRelease } from '@conclave/config-model';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type DocumentView } from '../model/document-view.js';
import { runningRelease } from './running-release.js';
import { type SourceReport } from './source-report.js';
import { type StartupRead, type WithheldPath } from '../serving/startup-values.js';
import { type ClassIdentity, type TrackedNamespace } from '../receiving/tracked-namespace.js';
import { type Rotations } from '../resources/rotations.js';
import { type Outcomes } from '../serving/outcomes.js';
import { type Consumers } from '../serving/consumers.js';

export interface RunningDependencies {
  /** Undefined before the first request. */
  readonly reader: () => ConfigReader | undefined;
  /** The paths of a view whose values come from environment variables. */
  readonly variablePaths: (name: string, view: DocumentView) => readonly string[];
  readonly withheld: (name: string, view: DocumentView) => readonly WithheldPath[];
  readonly startupReads: (name: string, view: DocumentView) => readonly StartupRead[];
  readonly sources: (tracked: TrackedNamespace, view: DocumentView, reader: ConfigReader) => SourceReport;
  readonly outcomes: Outcomes;
  readonly rotations: Rotations;
  readonly hasValidators: () => boolean;
  readonly changed: () => void;
}

interface FailedStart {
  readonly configClass: ClassIdentity;
  readonly view: DocumentView | undefined;
  readonly reason: string;
}

/**
 * Determines the releases that the application runs. The reader follows a namespace until the client closes,
 * but a release reaches the application only while it has a ref or a subscription. Without one, the
 * application runs what it received last.
 */
export class RunningReleases implements Consumers {
  /** The number of refs and subscriptions by `app/namespace`. The key undefined stands for all namespaces. */
  private readonly consumers = new Map<string | undefined, number>();
  private readonly lastReceived = new Map<string, AppliedRelease | undefined>();
  private readonly failedStarts = new Map<string, FailedStart>();

  constructor(private readonly context: RunningDependencies) {}

  open(name?: string): () => void {
    this.count(name, 1);
    return () => {
      this.count(name, -1);
      const reader = this.context.reader();
      const affected = name === undefined ? reader?.asked : [reader?.find(name)];
      for (const tracked of affected ?? []) {
        if (tracked === undefined || this.isConsumed(tracked.name)) continue;
        this.lastReceived.set(tracked.name, this.describe(tracked, true));
      }
    };
  }

  failedToStart({ name, view }: TrackedNamespace, configClass: ClassIdentity, reason: string): void {
    this.failedStarts.set(name, { configClass, view, reason });
  }

  started(name: string, configClass: ClassIdentity): void {
    if (this.failedStarts.get(name)?.configClass === configClass) this.failedStarts.delete(name);
    this.context.changed();
  }

  /** Keyed by `app/namespace`. */
  collect(): ReadonlyMap<string, AppliedRelease> {
    const running = new Map<string, AppliedRelease>();
    for (const tracked of this.context.reader()?.asked ?? []) {
      const { name } = tracked;
      const release = this.isConsumed(name) ? this.describe(tracked) : this.lastReceived.get(name);
      if (release !== undefined) running.set(name, release);
    }
    return running;
  }

  private count(name: string | undefined, change: number): void {
    this.consumers.set(name, (this.consumers.get(name) ?? 0) + change);
    this.context.changed();
  }

  private isConsumed(name: string): boolean {
    return (this.consumers.get(name) ?? 0) + (this.consumers.get(undefined) ?? 0) > 0;
  }

  /** @param isFinal true for a description that is kept, so its outcome cannot wait for anything. */
  private describe(tracked: TrackedNamespace, isFinal = false): AppliedRelease | undefined {
    const failed = this.failedStarts.get(tracked.name);
    const isCurrent = failed !== undefined && failed.view === tracked.view;
    const reader = this.context.reader();
    const release = runningRelease(tracked, {
      find: (name) => reader?.find(name),
      variablePaths: (view) => this.context.variablePaths(tracked.name, view),
      withheld: (view) => this.context.withheld(tracked.name, view),
      startupReads: (view) => this.context.startupReads(tracked.name, view),
      outcome: (document, withheld) =>
        isFinal
          ? { state: 'not-exercised', cause: 'unchecked' }
          : this.context.outcomes.outcomeOf(tracked.name, document, withheld),
      rotated: (document) => this.context.rotations.of(tracked.name, document),
      hasValidators: this.context.hasValidators(),
      failedStart: isCurrent ? `${failed.configClass.name}: ${failed.reason}` : undefined,
    });
    const { running } = tracked;
    return (
      release && { ...release, ...(running && reader && this.context.sources(tracked, running, reader)) }
    );
  }
}
