import { type Actor, type PassedChecks } from '@conclave/config-model';
import { type Int64 } from './namespace.js';
import { type DraftToRelease } from './release.js';

/** Tries drafts on one instance before they are released. */
export interface CreateTrial {
  readonly env: string;
  /** The app of the instance. */
  readonly app: string;
  readonly instance: string;
  readonly documents: readonly DraftToRelease[];
}

/** A draft that an instance tries, with its state there. */
export interface TriedDraft {
  readonly app: string;
  readonly namespace: string;
  /** The revision of the tried draft. The other fields apply only to that revision. */
  readonly draft: Int64;
  /** Set when the draft has changed or was discarded since then. */
  readonly isOutdated?: true;
  /** `unknown`: the instance has become unsupported since the trial began. */
  readonly state: 'applied' | 'pending' | 'rejected' | 'unknown';
  /** For `applied`: what has succeeded with the draft, if anything has. A trial counts no requests, so they may be failing. */
  readonly checks?: PassedChecks;
  /** The reason of a rejection. */
  readonly error?: string;
  /** The paths that keep their startup value, so the instance does not try them. */
  readonly awaitsRestart?: readonly string[];
}

/**
 * Drafts that run on one instance. The trial ends when it expires, when one of the drafts is released, or when the
 * config center stops.
 */
export interface Trial {
  readonly id: string;
  readonly env: string;
  readonly app: string;
  readonly instance: string;
  readonly documents: readonly TriedDraft[];
  readonly by: Actor;
  /** Milliseconds since the Unix epoch. */
  readonly startedAt: number;
  readonly until: number;
}
