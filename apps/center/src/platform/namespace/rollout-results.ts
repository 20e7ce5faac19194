import { type ChangedValue } from '@conclave/center-api';
import { encodeSegment, formatRef, type FoundSecret, type NamespaceRef } from '@conclave/config-model';
import { withoutCleartext } from './changed-values.js';

/** The part of a rollout's result that has values. */
interface ResultValues {
  readonly documents: readonly (NamespaceRef & { readonly changes?: readonly ChangedValue[] })[];
}

/** The results of an environment's rollouts. The rest of a key is the rollout's ID. */
export function resultsPrefixOf(env: string): string {
  return `/conclave/rollout-results/${encodeSegment(env, 'env')}/`;
}

/** The text of a result without its cleartext at the secrets of one namespace. Undefined when it has none. */
export function resultWithoutCleartext(
  text: string,
  ref: NamespaceRef,
  secrets: readonly FoundSecret[],
): string | undefined {
  const result = parseResult(text);
  const own = result?.documents.find((each) => formatRef(each) === formatRef(ref));
  const changes = withoutCleartext(own?.changes ?? [], secrets);
  if (result === undefined || changes === undefined) return undefined;
  const documents = result.documents.map((each) => (each === own ? { ...each, changes } : each));
  return JSON.stringify({ ...result, documents });
}

/** Undefined for an unreadable row, which no route shows. */
function parseResult(text: string): ResultValues | undefined {
  try {
    const result = JSON.parse(text) as ResultValues;
    return Array.isArray(result.documents) ? result : undefined;
  } catch {
    return undefined;
  }
}
