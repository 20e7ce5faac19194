import { type Telemetry } from '../../base/telemetry.js';
import { type ViewChange } from '../admitting/release-admission.js';

/** Applies a change of the configuration in a span. One span covers everything that was released together. */
export function tracedApplying(
  telemetry: Telemetry | undefined,
  { views, accepted, cause }: ViewChange,
  apply: () => void,
): void {
  const tracing = telemetry?.tracing;
  if (tracing === undefined) return apply();
  const all = [...new Map([...views, ...accepted]).values()];
  const revision = all.reduce((newest, view) => (view.revision > newest ? view.revision : newest), 0n);
  const attributes = {
    'conclave.config.releases': all.map((view) => `${view.namespace}=${view.release}`).join(' '),
    'conclave.config.cause': cause,
    'conclave.revision': String(revision),
  };
  tracing.apart('conclave.config.apply', attributes, apply);
}
