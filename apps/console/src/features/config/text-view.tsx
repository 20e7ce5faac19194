import { type NamespaceState } from '@conclave/center-api';
import { EditorState, Transaction } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { type ReactElement, useEffect, useRef } from 'react';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { KeyWarnings } from '../declared/key-warnings.js';
import { useEditorKeys } from '../declared/use-editor-keys.js';
import { type DraftEditor } from '../unsaved/draft-editor.js';
import { onEditorChange, useEditorState } from '../unsaved/unsaved-drafts.js';
import { CompetingEdits } from './competing-edits.js';
import { editorFor, showText } from './editor.js';
import { TextProblems } from './text-problems.js';

/** Edits the draft as text. The changes of other users are merged in by path. */
export default function TextView({
  editor,
  state,
}: {
  readonly editor: DraftEditor;
  readonly state: NamespaceState;
}): ReactElement {
  const { say } = useTexts();
  const { name, text } = editor;
  const denial = useDenial({ role: 'editor', scope: name });
  const isReadOnly = denial !== undefined;
  const format = useEditorState(() => text.document.format);
  const place = useRef<HTMLDivElement>(null);
  const keys = useEditorKeys(state);
  useEffect(() => text.open(), [text]);
  useEffect(() => {
    let shown = text.document.content;
    const view = new EditorView({
      doc: shown,
      parent: place.current!,
      extensions: [
        ...editorFor(format, name.namespace),
        keys.extension,
        EditorState.readOnly.of(isReadOnly),
        EditorView.updateListener.of(({ docChanged, transactions, state: { doc } }) => {
          if (!docChanged || transactions.every((each) => each.annotation(Transaction.remote))) return;
          shown = doc.toString();
          text.type(shown);
        }),
      ],
    });
    // A merge must reach the view before the next keystroke, which would otherwise undo it. So this does not wait for React.
    const unsubscribe = onEditorChange(() => {
      if (text.document.content === shown) return;
      shown = text.document.content;
      showText(view, shown);
    });
    return () => {
      unsubscribe();
      view.destroy();
    };
  }, [text, name, format, isReadOnly]);
  return (
    <>
      <CompetingEdits editor={editor} state={state} />
      <TextProblems text={text} />
      <div ref={place} />
      <KeyWarnings warnings={keys.warnings} />
      <p className="small faint" style={{ marginTop: 10 }}>
        {denial ?? say('notLive')}
      </p>
    </>
  );
}
