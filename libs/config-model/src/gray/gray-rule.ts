import { ConfigModelError } from '../error.js';
import { parseBlock } from './address.js';

/** The conditions of a gray rule. At least one must be given, and an instance must meet all given ones. */
export interface GrayMatch {
  /** The allowed values for each label. The instance must match all labels. */
  readonly labels?: Readonly<Record<string, readonly string[]>>;
  /** Addresses and blocks in CIDR notation, IPv4 or IPv6. One of them must contain the instance's address. */
  readonly addresses?: readonly string[];
  /** The ids of the instances. */
  readonly instances?: readonly string[];
  readonly percentage?: GrayPercentage;
}

/** Selects a stable share of the instances. A larger share keeps the instances of a smaller one. */
export interface GrayPercentage {
  /** The share in percent, 0 to 100, with up to two decimals. */
  readonly share: number;
  /** Rules with different salts select instances independently; default: the name of the rule. */
  readonly salt?: string;
  /**
   * The label whose value is hashed; default: the instance id. Instances without the label are never
   * selected.
   */
  readonly by?: string;
}

/** @throws ConfigModelError `invalid-rule`. */
export function checkGrayRule(rule: string, match: GrayMatch): void {
  const wrong = (what: string): ConfigModelError =>
    new ConfigModelError('invalid-rule', `the gray rule '${rule}': ${what}`);
  const { labels, addresses, instances, percentage } = match;
  if (
    labels === undefined &&
    addresses === undefined &&
    instances === undefined &&
    percentage === undefined
  ) {
    throw wrong('has no condition; add one, or use a normal release to reach all instances');
  }
  if (labels !== undefined && Object.keys(labels).length === 0)
    throw wrong('labels must contain at least one label');
  for (const address of addresses ?? []) {
    if (parseBlock(address) === undefined) {
      throw wrong(
        `'${address}' is not an IP address or a CIDR block with zero host bits, such as 10.0.0.0/8`,
      );
    }
  }
  const share = percentage?.share ?? 0;
  if (!(share >= 0 && share <= 100) || Math.abs(share * 100 - Math.round(share * 100)) > 1e-6) {
    throw wrong(`${share} is not a percentage from 0 to 100 with at most two decimals`);
  }
}
