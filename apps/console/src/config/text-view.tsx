import {
  CenterError,
  type DraftDocument,
  type NamespaceName,
  type NamespaceState,
} from '@conclave/center-api';
import { type DocumentFormat, mergeDrafts } from '@conclave/config-model';
import { EditorState } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { useEffect, useRef, useState } from 'react';
import { center, queries } from '../center.js';
import { KeyWarnings } from '../declared/key-warnings.js';
import { useEditorKeys } from '../declared/use-editor-keys.js';
import { Failure } from '../parts/failure.js';
import { useDenial } from '../parts/write-button.js';
import { EncryptedNotice } from '../secrets/encrypted-notice.js';
import { useTexts } from '../texts/texts.js';
import { editorFor } from './editor.js';
import { isTriedAgain, NotSaved } from './not-saved.js';

/**
 * The text is saved after this pause in typing. The history keeps every save, so there should not be too
 * many.
 */
const pauseMs = 1_000;
const leastMs = 10_000;

/** The state that the text on the page is based on. */
interface Seen {
  readonly revision: string;
  readonly basedOn: string;
  readonly content: string;
  readonly format: DocumentFormat;
}

/** The values that the last save encrypted. The editor keeps their cleartext, because the user may still be typing. */
interface Encrypted {
  readonly paths: readonly string[] | undefined;
  readonly storeCleartext: () => void;
}

function seenIn({ draft, current, format }: NamespaceState): Seen {
  return {
    revision: draft?.revision ?? '0',
    basedOn: current?.release ?? '0',
    content: draft?.content ?? current?.content ?? '',
    format,
  };
}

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
  useEffect(() => {
    latest.current = state;
  }, [state]);
  useEffect(() => {
    const saving = new DraftSaving(name, seenIn(latest.current), {
      failed: setError,
      mergedBoth: setBoth,
      encrypted: setEncrypted,
    });
    const view = new EditorView({
      doc: saving.text,
      parent: place.current!,
      extensions: [
        ...editorFor(latest.current.format, name.namespace),
        keys.extension,
        EditorState.readOnly.of(isReadOnly),
        EditorView.updateListener.of(({ docChanged, state: { doc } }) => {
          if (docChanged) saving.typed(doc.toString());
        }),
      ],
    });
    saving.show = (text) => {
      if (text !== view.state.doc.toString()) {
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
      }
    };
    return () => {
      saving.leave();
      view.destroy();
    };
  }, [name.env, name.app, name.namespace, isReadOnly]);
  return (
    <>
      {isTriedAgain(error) ? <NotSaved /> : <Failure error={error} />}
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

/** Saves the entered text, with one request at a time. */
class DraftSaving {
  text: string;
  show: (text: string) => void = () => undefined;
  private timer: number | undefined;
  private savedAt = 0;
  private isSaving = false;
  private isLeft = false;
  /** The user has asked to store the next save without encryption. */
  private wantsCleartext = false;

  constructor(
    private readonly name: NamespaceName,
    private seen: Seen,
    private readonly told: {
      readonly failed: (error: unknown) => void;
      readonly mergedBoth: (paths: readonly string[]) => void;
      readonly encrypted: (encrypted: Encrypted | undefined) => void;
    },
  ) {
    this.text = seen.content;
    window.addEventListener('beforeunload', this.keepTab);
  }

  /** Makes the browser ask before it closes a tab with unsaved text. */
  private readonly keepTab = (event: BeforeUnloadEvent): void => {
    if (!this.isDone) event.preventDefault();
  };

  private get isDone(): boolean {
    return this.text === this.seen.content && !this.wantsCleartext;
  }

  typed(text: string): void {
    this.text = text;
    window.clearTimeout(this.timer);
    const wait = Math.max(pauseMs, this.savedAt + leastMs - Date.now());
    this.timer = window.setTimeout(() => void this.save(), wait);
  }

  /** Saves the last input at once, because the user leaves the page. */
  leave(): void {
    window.clearTimeout(this.timer);
    this.isLeft = true;
    this.told.encrypted(undefined);
    void this.save();
    this.endIfDone();
  }

  private endIfDone(): void {
    if (this.isLeft && this.isDone) window.removeEventListener('beforeunload', this.keepTab);
  }

  private async save(): Promise<void> {
    if (this.isSaving || this.isDone) return;
    this.isSaving = true;
    const content = this.text;
    const cleartext = this.wantsCleartext ? { cleartext: true } : {};
    this.wantsCleartext = false;
    let problem: unknown;
    try {
      const { revision: seen, basedOn } = this.seen;
      this.saved(await center().saveDraft(this.name, { content, seen, basedOn, ...cleartext }), content);
    } catch (error) {
      const isConflict = error instanceof CenterError && error.code === 'conflict';
      problem = isConflict ? await this.merge().catch((reason: unknown) => reason) : error;
    }
    this.isSaving = false;
    this.told.failed(problem);
    const isRefused = problem !== undefined && !isTriedAgain(problem);
    // A refused text is saved again only after it was changed.
    if (!this.isDone && (!isRefused || this.text !== content)) this.typed(this.text);
    this.endIfDone();
  }

  private saved({ revision, format, encrypted }: DraftDocument, content: string): void {
    this.seen = { ...this.seen, revision, format, content };
    this.savedAt = Date.now();
    if (!this.isLeft) this.told.encrypted({ paths: encrypted, storeCleartext: () => this.storeCleartext() });
    void queries.invalidateQueries({ queryKey: ['config'] });
  }

  private storeCleartext(): void {
    this.wantsCleartext = true;
    void this.save();
  }

  private async merge(): Promise<void> {
    const theirs = seenIn(await center().namespace(this.name));
    const mine = { format: this.seen.format, content: this.text };
    const { content, conflicts } = mergeDrafts(this.seen, mine, theirs);
    this.seen = theirs;
    this.told.mergedBoth(conflicts.map(({ path }) => path));
    this.text = content;
    this.show(content);
  }
}
