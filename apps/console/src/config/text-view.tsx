import { type NamespaceName, type NamespaceState } from '@conclave/center-api';
import { EditorState, Transaction } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { useBlocker } from '@tanstack/react-router';
import { type ReactElement, useEffect, useRef, useState } from 'react';
import { KeyWarnings } from '../declared/key-warnings.js';
import { useEditorKeys } from '../declared/use-editor-keys.js';
import { useDenial } from '../parts/write-button.js';
import { EncryptedNotice } from '../secrets/encrypted-notice.js';
import { SaveFailure } from '../secrets/secret-question.js';
import { useTexts } from '../texts/texts.js';
import { CompetingEdits } from './competing-edits.js';
import { DraftSaving, type Encrypted, seenIn } from './draft-saving.js';
import { editorFor, showText } from './editor.js';
import { isTriedAgain, NotSaved } from './not-saved.js';

/**
 * Edits the draft as text. Changes of other users are merged in by path. The user is only told of paths that
 * both have changed.
 */
export default function TextView({
  name,
  state,
}: {
  readonly name: NamespaceName;
  readonly state: NamespaceState;
}) {
  const { say } = useTexts();
  const denial = useDenial({ role: 'editor', scope: name });
  const isReadOnly = denial !== undefined;
  const place = useRef<HTMLDivElement>(null);
  const latest = useRef(state);
  const keys = useEditorKeys(state);
  const [error, setError] = useState<unknown>();
  const [both, setBoth] = useState<readonly string[]>([]);
  const [encrypted, setEncrypted] = useState<Encrypted>();
  const [lost, setLost] = useState<string>();
  const saver = useRef<DraftSaving>(null);
  useBlocker({ shouldBlockFn: () => saver.current?.asksBeforeLeaving() ?? false, enableBeforeUnload: false });
  useEffect(() => {
    latest.current = state;
    saver.current?.follow(seenIn(state));
  }, [state]);
  useEffect(() => {
    const saving = new DraftSaving(name, seenIn(latest.current), {
      failed: setError,
      mergedBoth: setBoth,
      lostText: setLost,
      encrypted: setEncrypted,
    });
    const view = new EditorView({
      doc: saving.text,
      parent: place.current!,
      extensions: [
        ...editorFor(latest.current.format, name.namespace),
        keys.extension,
        EditorState.readOnly.of(isReadOnly),
        EditorView.updateListener.of(({ docChanged, transactions, state: { doc } }) => {
          if (docChanged && !transactions.every((each) => each.annotation(Transaction.remote)))
            saving.typed(doc.toString());
        }),
      ],
    });
    saving.show = (text) => showText(view, text);
    saver.current = saving;
    return () => {
      saving.leave();
      view.destroy();
    };
  }, [name.env, name.app, name.namespace, isReadOnly]);
  return (
    <>
      <CompetingEdits state={state} />
      {lost !== undefined && (
        <LostText restore={() => saver.current?.restore(lost)} close={() => setLost(undefined)} />
      )}
      {isTriedAgain(error) ? (
        <NotSaved />
      ) : (
        <SaveFailure error={error} answer={(choice) => saver.current?.answer(choice)} />
      )}
      {both.length > 0 && (
        <div className="notice" role="status">
          {say('draftMoved', { paths: both.join(say('listSeparator')) })}
        </div>
      )}
      <EncryptedNotice paths={encrypted?.paths} storeCleartext={encrypted?.storeCleartext} />
      <div ref={place} />
      <KeyWarnings warnings={keys.warnings} />
      <p className="small faint" style={{ marginTop: 10 }}>
        {denial ?? say('pasteHint') + say('sentenceGap') + say('notLive')}
      </p>
    </>
  );
}

function LostText({ restore, close }: Readonly<Record<'restore' | 'close', () => void>>): ReactElement {
  const { say } = useTexts();
  return (
    <div className="notice row" style={{ flexWrap: 'wrap' }} role="alert">
      <span style={{ flex: 'auto' }}>{say('competingText')}</span>
      <button
        type="button"
        className="button"
        onClick={() => {
          restore();
          close();
        }}
      >
        {say('competingRestoreText')}
      </button>
      <button type="button" className="button" onClick={close}>
        {say('close')}
      </button>
    </div>
  );
}
