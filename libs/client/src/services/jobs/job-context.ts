import { type JobEntry, type JobRelease } from '@conclave/config-model';
import { type Observable } from 'rxjs';
import { type Revision } from '../../base/entry.js';
import { type Kv } from '../../kv/kv.js';
import { type Leases } from '../../lease/leases.js';
import { type Watches } from '../../watch/watches.js';

/** The releases from which a config class has its value. */
export interface ValueOrigin {
  readonly revision: Revision;
  readonly isGray: boolean;
  /** The revisions that their rows have while they are current. Undefined for a class of plain keys. */
  readonly rows: ReadonlyMap<string, Revision> | undefined;
}

/** A config class that provides a schedule. */
export interface FollowedClass<C = unknown> {
  /** Emits when the value or its origin may have changed. */
  readonly changes$: Observable<unknown>;
  origin(): ValueOrigin;
  /** The value without this instance's local values. Undefined when those hide an invalid release. */
  shared(): { readonly value: C | undefined; readonly withoutModuleValues: C | undefined };
  /** Removes the rule. */
  stop(): void;
}

/** What jobs need from `client.config`. */
export interface JobConfiguration {
  instance(): string | undefined;
  /** True during a rollout that has selected other instances, but not this one. */
  hasCanaries(): boolean;
  /** Lists a job in the reports of a canary. The result removes it. */
  add(job: string): () => void;
  releases(): readonly JobRelease[];
  /** The name and code of an error, without secrets. */
  errorKind(error: unknown): string;
  /** @param rule returns why a value is invalid, which rejects its release. */
  follow<C>(ref: { readonly value: C }, rule: (value: C) => string | undefined): FollowedClass<C>;
  /** Call this when a run begins. The result takes that run after it has ended, and the job's recent ones. */
  beginRun(job: string): (run: JobEntry, recent: readonly JobEntry[]) => void;
  /** Takes the runs of all instances. Returns true while the job counts against a release on this one. */
  observe(job: string, recent: readonly JobEntry[]): boolean;
}

/** Keys by their full names. Nothing here keeps the process running. */
export interface JobAccess {
  readonly kv: Kv;
  readonly watches: Watches;
  readonly leases: Leases;
  readonly configuration: JobConfiguration;
  /** False for a store in memory, which has no Raft entries to save, and whose tests expect a run at its exact time. */
  readonly staggersClaims: boolean;
}

/** `error`: a time was not run, or a run has failed. */
export type JobLog = (level: 'warn' | 'error', message: string, error?: unknown) => void;
