import {
  type ChangedValue,
  type InheritedValue,
  type NamespaceState,
  secretPathsOf,
} from '@conclave/center-api';
import {
  type Actor,
  type ConfigValue,
  isSealed,
  refText,
  type SecretPaths,
  valuesOf,
} from '@conclave/config-model';
import { isAbortedAt } from '../rollout/aborted-paths.js';

/** One line of the table. */
export interface ValueRow {
  readonly path: string;
  /**
   * The value of the draft, or of the release in force without a draft. Undefined when the draft removes it.
   */
  readonly value: ConfigValue | undefined;
  readonly change: ChangedValue | undefined;
  readonly isSecret: boolean;
  /** True when an aborted rollout has returned the change to the draft. */
  readonly isAborted?: boolean;
  /** The author of the last change, if known. */
  readonly by: Actor | undefined;
  readonly at: number | undefined;
  /** The namespace that the value comes from, as `app/namespace`. Setting the value here overrides it. */
  readonly origin?: string;
}

/** The rows for the draft with its changes, or for the release in force if there is no draft. */
export function valueRows(state: NamespaceState): readonly ValueRow[] {
  const { current, draft } = state;
  const secrets = secretPathsOf(state);
  const document = draft ?? current;
  if (document === null) return [];
  const changes = new Map((draft?.changes ?? []).map((change) => [change.path, change]));
  const lastChange = (path: string): Pick<ValueRow, 'by' | 'at'> => {
    const note = changes.get(path) ?? current?.lastChanges[path];
    return { by: note?.by, at: note?.at };
  };
  const rows: ValueRow[] = [...(valuesOf(document) ?? [])].map(([path, value]) => ({
    path,
    value,
    change: changes.get(path),
    isSecret: (typeof value === 'string' && isSealed(value)) || secrets.hides(path, value),
    ...lastChange(path),
  }));
  const present = new Set(rows.map(({ path }) => path));
  for (const change of changes.values()) {
    const { path, isSecret = false } = change;
    if (!present.has(path)) rows.push({ path, value: undefined, change, isSecret, ...lastChange(path) });
  }
  const aborted = draft?.aborted;
  if (aborted === undefined) return rows;
  const isAborted = isAbortedAt(aborted);
  return rows.map((row) => ({ ...row, isAborted: row.change !== undefined && isAborted(row.path) }));
}

/** The inherited values are loaded separately, so they may still include a path that the draft has just set. */
export function inheritedRows(
  own: readonly ValueRow[],
  inherited: readonly InheritedValue[],
  secrets: SecretPaths,
): readonly ValueRow[] {
  const paths = new Set(own.filter(({ value }) => value !== undefined).map(({ path }) => path));
  return inherited
    .filter(({ path }) => !paths.has(path))
    .map(({ path, value, origin, isSecret: isDeclared = false }) => {
      const isSecret =
        isDeclared || (typeof value === 'string' && isSealed(value)) || secrets.hides(path, value);
      return {
        path,
        value,
        change: undefined,
        isSecret,
        by: undefined,
        at: undefined,
        origin: refText(origin),
      };
    });
}
