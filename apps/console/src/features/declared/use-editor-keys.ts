import { EditorState, type Extension } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { type NamespaceState } from '@conclave/center-api';
import { type KeyWarning, valuesOf } from '@conclave/config-model';
import { useEffect, useMemo, useRef, useState } from 'react';
import { completeKey } from './key-completion.js';
import { useKeyDetail } from './key-warnings.js';
import { useKeyChecker } from '../../data/use-declared.js';

/** The part of CodeMirror's completion context that is needed here. */
interface Cursor {
  readonly state: EditorState;
  readonly pos: number;
  readonly explicit: boolean;
}

/** The text is checked after this pause in typing. */
const pauseMs = 400;

/** An editor extension that completes declared keys, and the warnings for the editor's text. */
export function useEditorKeys(state: NamespaceState): {
  readonly extension: Extension;
  readonly warnings: readonly KeyWarning[];
} {
  const { format } = state;
  const checker = useKeyChecker(state);
  const detailOf = useKeyDetail();
  const [content, setContent] = useState((state.draft ?? state.current)?.content ?? '');
  const latest = useRef({ format, checker, detailOf });
  useEffect(() => {
    latest.current = { format, checker, detailOf };
  });
  const [extension] = useState((): Extension => {
    const autocomplete = ({ state: editor, pos, explicit }: Cursor) => {
      const { current } = latest;
      const found = completeKey(current.format, editor.sliceDoc(0, pos), current.checker.declared.keys);
      if (found === undefined || (found.from === pos && !explicit)) return null;
      return {
        from: found.from,
        options: found.options.map(({ label, key }) => ({ label, detail: current.detailOf(key) })),
      };
    };
    let timer: number | undefined;
    return [
      EditorState.languageData.of(() => [{ autocomplete }]),
      EditorView.updateListener.of(({ docChanged, state: { doc } }) => {
        if (!docChanged) return;
        window.clearTimeout(timer);
        timer = window.setTimeout(() => setContent(doc.toString()), pauseMs);
      }),
    ];
  });
  const warnings = useMemo(
    () => (checker.declared.keys.length === 0 ? [] : checker.warnings(valuesOf({ format, content }) ?? [])),
    [checker, format, content],
  );
  return { extension, warnings };
}
