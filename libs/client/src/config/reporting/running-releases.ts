import { type AppliedRelease } from '@conclave/config-model';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type DocumentView } from '../model/document-view.js';
import { runningRelease } from './running-release.js';
import { type SourceReport } from './source-report.js';
import { type StartupRead, type WithheldPath } from '../serving/startup-values.js';
import { type RequestedNamespace } from '../admitting/admission-state.js';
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
  readonly sources: (name: string, view: DocumentView, reader: ConfigReader) => SourceReport;
  readonly outcomes: Outcomes;
  readonly rotations: Rotations;
  readonly hasValidators: () => boolean;
  readonly changed: () => void;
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
  /** The views of the last {@link noteRead}, which the application may call for every request. */
  private readonly lastRead = new Map<string, DocumentView | undefined>();

  constructor(private readonly context: RunningDependencies) {}

  open(name?: string): () => void {
    this.count(name, 1);
    return () => {
      this.count(name, -1);
      const reader = this.context.reader();
      const affected = name === undefined ? reader?.asked : [reader?.requested(name)];
      for (const namespace of affected ?? []) {
        if (namespace === undefined || this.isConsumed(namespace.name)) continue;
        this.lastReceived.set(namespace.name, this.describe(namespace, true));
      }
    };
  }

  /** Records that the application has taken the accepted view, which it can do without a ref or a subscription. */
  noteRead(name: string): void {
    const namespace = this.context.reader()?.requested(name);
    if (namespace === undefined || this.isConsumed(name)) return;
    if (this.lastRead.get(name) === namespace.accepted) return;
    this.lastRead.set(name, namespace.accepted);
    this.lastReceived.set(name, this.describe(namespace, true));
    this.context.changed();
  }

  /** Keyed by `app/namespace`. */
  collect(): ReadonlyMap<string, AppliedRelease> {
    const running = new Map<string, AppliedRelease>();
    for (const namespace of this.context.reader()?.asked ?? []) {
      const { name } = namespace;
      const release = this.isConsumed(name) ? this.describe(namespace) : this.lastReceived.get(name);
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
  private describe(namespace: RequestedNamespace, isFinal = false): AppliedRelease | undefined {
    const reader = this.context.reader();
    const release = runningRelease(namespace, {
      find: (name) => reader?.find(name),
      variablePaths: (view) => this.context.variablePaths(namespace.name, view),
      withheld: (view) => this.context.withheld(namespace.name, view),
      startupReads: (view) => this.context.startupReads(namespace.name, view),
      outcome: (document, withheld) =>
        isFinal
          ? { state: 'not-exercised', cause: 'unchecked' }
          : this.context.outcomes.outcomeOf(namespace.name, document, withheld),
      rotated: (document) => this.context.rotations.of(namespace.name, document),
      hasValidators: this.context.hasValidators(),
    });
    const { running } = namespace;
    return (
      release && {
        ...release,
        ...(running && reader && this.context.sources(namespace.name, running, reader)),
      }
    );
  }
}
