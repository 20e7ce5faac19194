import { type PreflightViolation } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { allNames, refOf } from '../../fleet/instance/report-messages.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type PublicRefs } from '../../platform/store/public-namespaces.js';
import { type Proposal } from '../publishing/candidate.js';

/** Adds the further private namespaces whose values the message of a violation can quote. */
export type QuoteMarker = (violation: PreflightViolation) => PreflightViolation;

/**
 * A config class can quote the bases of its namespace, and a validator every namespace that the instance reads.
 *
 * @param reports those of the app whose instances have found the violations.
 */
export function quoteMarker(
  { documents }: Proposal,
  reports: readonly Report[],
  publics: PublicRefs,
): QuoteMarker {
  const proposed = new Map(documents.map((each) => [formatRef(each.id), each.extends.map(formatRef)]));
  const basesOf = (name: string): readonly string[] => [
    ...(proposed.get(name) ?? []),
    ...reports.flatMap(({ row }) => [...(row.namespaces.get(name)?.extends?.keys() ?? [])]),
  ];
  // Only viewers of the whole app get a validator's violations.
  const ofOtherApps = (): readonly string[] =>
    reports
      .flatMap(({ row }) => allNames(row.namespaces))
      .flatMap((name) => [name, ...(proposed.get(name) ?? [])])
      .filter((name) => refOf(name)?.app !== reports[0]?.id.app);
  const quotedBy = (namespace: string | undefined): readonly string[] =>
    [...new Set(namespace === undefined ? ofOtherApps() : basesOf(namespace))].filter(
      (name) => !publics.has(name) && !proposed.has(name),
    );
  const known = new Map<string | undefined, readonly string[]>();
  return (violation) => {
    const quoted = known.getOrInsertComputed(violation.namespace, quotedBy);
    return quoted.length === 0 ? violation : { ...violation, quoted };
  };
}
