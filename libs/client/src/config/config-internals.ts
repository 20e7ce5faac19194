import { type Observable } from 'rxjs';
import { type WorkRecorder } from '../base/request-source.js';
import { type Clock } from '../base/runtime.js';
import { type Configs } from './configs.js';
import { type DocumentView } from './model/document-view.js';
import { type LiveSource } from './model/variable-source.js';
import { type Resources } from './resources/resources.js';
import { type Rotations } from './resources/rotations.js';
import { type ChangeHandlers } from './serving/change-handlers.js';
import { type Outcomes } from './serving/outcomes.js';
import { type StartupValues } from './serving/startup-values.js';

/** The parts of `client.config` that the NestJS integration and `conclave run` need, and that are not in its API. */
export interface ConfigInternals {
  readonly clock: Clock;
  readonly startup: StartupValues;
  /** Undefined without live variables. */
  readonly liveSource: LiveSource | undefined;
  readonly outcomes: Outcomes;
  readonly handlers: ChangeHandlers;
  readonly resources: Resources;
  readonly rotations: Rotations;
  readonly work: WorkRecorder;
  /** False if the options turn counting off. */
  readonly mayCount: boolean;
  /** Counting begins with the client's first report. */
  readonly isCounting: () => boolean;
  /** Caches the releases that a validator is still applying, until it has decided. */
  readonly cacheCandidate: () => void;
  /** Validates the rejected releases again. */
  readonly retryRejected: () => void;
  /** Rejects if the override file fails the start. A client that has requested nothing has not read it. */
  readonly checkOverrideFile: () => Promise<void>;
  /** The document of an `app/namespace` with which the previous process has run. */
  readonly lastRun: (name: string) => DocumentView | undefined;
  /** Like `current`, but it does not declare that the application may read every key. */
  readonly peek: (namespace: string) => DocumentView | undefined;
  readonly peekSnapshots: Configs['snapshot$'];
}

const byClient = new WeakMap<object, ConfigInternals>();

export function attachInternals(configs: object, internals: ConfigInternals): void {
  byClient.set(configs, internals);
}

/** Undefined for a client that another copy of the SDK has made. */
export function internalsOf(configs: object): ConfigInternals | undefined {
  return byClient.get(configs);
}

/** Like `snapshot$`, but it does not declare that the application may read every key. */
export function peekSnapshots(configs: Configs): Observable<ReadonlyMap<string, DocumentView>> {
  return internalsOf(configs)?.peekSnapshots() ?? configs.snapshot$();
}
