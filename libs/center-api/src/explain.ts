import { type ConfigValue } from '@conclave/config-model';
import { type Instance, type NumberedRelease } from './instance.js';

/** Where an instance got a value. */
export interface ValueSource {
  /** `local`: an override whose source the SDK does not report. Later versions may add kinds. */
  readonly kind:
    | 'release'
    | 'base'
    | 'rollout'
    | 'trial'
    | 'cache'
    | 'variable'
    | 'file'
    | 'default'
    | 'local';
  /** The release that has the value, if it comes from the config center. */
  readonly release?: NumberedRelease;
  /** The variable, the file, the config class, the gray rule, or the id of the rollout or trial. */
  readonly name?: string;
}

export interface SourcedValue {
  /** Absent when it is withheld, and when the key has no value. */
  readonly value?: ConfigValue;
  /**
   * `not-reported`: only the instance knows it. `hidden`: you cannot view its namespace. `not-retained`: its release
   * was deleted.
   */
  readonly withheld?: 'secret' | 'not-reported' | 'hidden' | 'not-retained';
  /** Absent when the key has no value. */
  readonly source?: ValueSource;
}

export interface ExplainedValue extends SourcedValue {
  readonly path: string;
  /** What the instance would have from its expected release, if it has something else. */
  readonly expected?: SourcedValue;
  /** Why it has something else. `unused`: the application does not read the key, so it has no value. */
  readonly cause?: 'overridden' | 'restart-needed' | 'rejected' | 'pending' | 'unused';
  /** Set for a live variable that code has read during startup. `changed`: it had another value then. */
  readonly startupRead?: 'unchanged' | 'changed';
}

export interface ExplainedNamespace {
  readonly app: string;
  readonly namespace: string;
  readonly values: readonly ExplainedValue[];
  /** The reasons why keys or sources may be missing from `values`. */
  readonly gaps?: readonly ('older-sdk' | 'hidden-base' | 'not-retained' | 'too-many')[];
}

/** What one instance runs. For a missing instance, it is what it last reported. */
export interface InstanceExplanation {
  readonly instance: Instance;
  readonly namespaces: readonly ExplainedNamespace[];
}

/** The instances that have the same value from the same source. */
export interface KeyVariant extends SourcedValue, Pick<ExplainedValue, 'cause' | 'startupRead'> {
  /** False when they are known to have the current release's value. */
  readonly differs: boolean;
  /** The number of instances, and the names of at most 100. */
  readonly count: number;
  readonly instances: readonly string[];
}

/** One key on all running instances of an app. */
export interface KeyExplanation {
  readonly path: string;
  /** The namespaces in which a release or an instance has the key. */
  readonly namespaces: readonly {
    readonly app: string;
    readonly namespace: string;
    readonly current: SourcedValue;
    /** Those that differ come first. */
    readonly variants: readonly KeyVariant[];
    /** The number of instances that are in no variant, because there are too many variants. */
    readonly omitted?: number;
  }[];
}
