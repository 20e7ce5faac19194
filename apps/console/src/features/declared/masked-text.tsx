import './declared.css';
import { type NamespaceState, secretPathsOf } from '@conclave/center-api';
import { editDocument, secretMask, valuesOf } from '@conclave/config-model';
import { type ReactNode, useMemo, useState } from 'react';
import { useTexts } from '../../texts/texts.js';

/** Shows a masked copy instead of the editor until the user asks. The editor never has a mask, so none is saved. */
export function MaskedText({
  state,
  children,
}: {
  readonly state: NamespaceState;
  readonly children: ReactNode;
}) {
  const { say } = useTexts();
  // Decided once, so that the editor stays open while the user types a secret.
  const [isShown, setIsShown] = useState(() => maskedText(state) === undefined);
  const masked = useMemo(() => (isShown ? undefined : maskedText(state)), [isShown, state]);
  if (!isShown && masked === undefined) setIsShown(true);
  if (masked === undefined) return children;
  return (
    <>
      <div className="row" style={{ marginBottom: 12 }}>
        <span className="grow dim">{say('declaredMasked')}</span>
        <button type="button" className="button" onClick={() => setIsShown(true)}>
          {say('declaredShow')}
        </button>
      </div>
      <pre className="sheet mono masked-text">{masked}</pre>
    </>
  );
}

/** Undefined when there is nothing to hide. A text whose secrets cannot be located is hidden as a whole. */
function maskedText(state: NamespaceState): string | undefined {
  const document = state.draft ?? state.current;
  if (document === null || state.secretPaths === undefined) return undefined;
  const values = valuesOf(document);
  if (values === undefined) return secretMask;
  const paths = secretPathsOf(state).cleartextIn(values);
  if (paths.length === 0) return undefined;
  try {
    return editDocument(document.format, document.content, new Map(paths.map((path) => [path, secretMask])));
  } catch {
    return secretMask;
  }
}
