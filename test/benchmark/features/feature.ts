import { type Site, type Subject } from './site.js';

/** Measures one round, and returns its cost. A round that does not do its work must throw. */
export type Round = () => Promise<number>;

export interface Setting {
  readonly site: Site;
  /** The site's `shop/main`. */
  readonly main: Subject;
  /** Receives what has to be closed after the last round. */
  readonly resources: AsyncDisposableStack;
}

/** Prepares the rounds of one measurement at a site. */
export type Probe = (setting: Setting) => Round | Promise<Round>;

/** One row of the benchmark. All figures are costs, so less is better. */
export interface Feature {
  readonly name: string;
  /** Default: milliseconds of CPU time. */
  readonly unit?: string;
  readonly probe: Probe;
  /** A peer, or other work that shows what the feature could cost. It is measured at the usual size. */
  readonly baseline?: { readonly name: string; readonly probe: Probe };
}

/** A feature at one size, whose cost may have a limit. */
export interface Target extends Feature {
  /** The greatest ratio to the baseline. */
  readonly overBaseline?: number;
  /** The greatest ratio to 0.6.0, which `--against` names. */
  readonly overRelease?: number;
}
