import './declared.css';
import { type NamespaceState, type Preflight, secretPathsOf, warningsAfter } from '@conclave/center-api';
import { type DeclaredKey, type KeyWarning, plainPath, valuesOf } from '@conclave/config-model';
import { useMemo } from 'react';
import { useCutList } from '../../parts/cut-list.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { useKeyChecker } from '../../data/use-declared.js';

const namedPathsMax = 10;

function WarningText({ warning: { kind, expected, suggestion } }: { readonly warning: KeyWarning }) {
  const { say } = useTexts();
  if (kind === 'not-permitted') return say('declaredNotPermitted');
  if (expected !== undefined) return say('declaredType', { expected });
  return suggestion === undefined ? say('declaredUnknown') : say('declaredSuggestion', { suggestion });
}

/** The warning for one table row or form field. */
export function KeyWarningLine({ warning }: { readonly warning: KeyWarning | undefined }) {
  if (warning === undefined) return null;
  return (
    <div className="key-warning">
      <WarningText warning={warning} />
    </div>
  );
}

export function KeyWarnings({
  warnings,
  prefix = '',
}: {
  readonly warnings: readonly KeyWarning[];
  readonly prefix?: string;
}) {
  if (warnings.length === 0) return null;
  return (
    <div className="notice key-warnings" role="status">
      {warnings.map((warning) => (
        <div key={warning.path}>
          <span className="mono">{prefix + plainPath(warning.path)}</span> · <WarningText warning={warning} />
        </div>
      ))}
    </div>
  );
}

/** The warnings for the values that a draft changes. */
export function DraftWarnings({
  state,
  preflight,
}: {
  readonly state: NamespaceState;
  readonly preflight: Preflight | undefined;
}) {
  const checker = useKeyChecker(state);
  const { draft } = state;
  const warnings = useMemo(() => {
    // The changes leave out secret values, so these come from the text.
    const values = draft === null ? undefined : valuesOf(draft);
    return checker.warnings((draft?.changes ?? []).map(({ path }) => [path, values?.get(path)]));
  }, [checker, draft]);
  return <KeyWarnings warnings={warningsAfter(preflight, warnings)} prefix={`${state.namespace} · `} />;
}

/** Prompts the user to encrypt the values that the app declares as secret. */
export function CleartextNotice({ state }: { readonly state: NamespaceState }) {
  const { say } = useTexts();
  const paths = useMemo(() => {
    const document = state.draft ?? state.current;
    if (document === null || state.secretPaths === undefined || state.isReadOnly) return [];
    return secretPathsOf(state).cleartextIn(valuesOf(document) ?? []);
  }, [state]);
  const { shown, more } = useCutList(paths, namedPathsMax);
  if (paths.length === 0) return null;
  return (
    <div className="notice key-warnings" role="status">
      {say('declaredCleartext', { paths: pathsText(shown, say) })} {more}
    </div>
  );
}

/** Describes a key in a completion list, such as `number · default 3`. */
export function useKeyDetail(): (key: DeclaredKey) => string {
  const { say } = useTexts();
  return ({ type, secret, default: initial }) =>
    [
      type,
      secret && say('declaredSecret'),
      initial !== undefined && say('declaredDefault', { value: JSON.stringify(initial) }),
    ]
      .filter(Boolean)
      .join(' · ');
}
