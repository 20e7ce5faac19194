import {
  baseForSave,
  CenterError,
  type NamespaceState,
  type SaveDraft,
  type SecretChoices,
} from '@conclave/center-api';
import { differenceOf, type DocumentText, valuesOf } from '@conclave/config-model';
import { type EditorContext, isRetried, retryMs } from './draft-connection.js';
import { LostTextCheck, restoredText } from './lost-text.js';
import { documentOf } from './stored-values.js';
import { isSameText, mergeTexts, type TextChoice } from './text-merge.js';
import { type SaveState } from './unsaved-drafts.js';

/** The text is saved after this pause in typing. */
const pauseMs = 1_000;
/** The store's history keeps every save, so typing causes at most one in this time. */
const intervalMsMin = 10_000;

/** A version of the draft, with what a save that is based on it has to send. */
interface Version extends DocumentText {
  readonly revision: string;
  readonly release: string;
  readonly base: Pick<SaveDraft, 'basedOn' | 'seenRelease'>;
}

/** The text of the text editor. It is saved with one request at a time, also after the editor has closed. */
export class TextEdits {
  document: DocumentText;
  /** Why the last save has failed. */
  problem: unknown;
  /** Set while the text cannot be saved without overwriting another save. */
  choice: TextChoice | undefined;
  /** A saved text of which another save has dropped comments or invalid lines. */
  lost: string | undefined;
  /** The paths that the last save encrypted. The editor keeps their cleartext, because the user may still be typing. */
  encrypted: readonly string[] | undefined;

  /** The version that the text is based on. */
  private seen: Version;
  /** The version that `choice` is about. */
  private competing: Version | undefined;
  /** Texts whose saves have lost their responses. One of them may be in the draft. */
  private unconfirmed: DocumentText[] = [];
  /** What the user has chosen for the secrets of one text. A later text may have secrets that need a new choice. */
  private secrets: { readonly content: string; readonly choices: SecretChoices } | undefined;
  private lostText: LostTextCheck;
  private isOpen = false;
  private isSaving = false;
  private savedAt = -Infinity;
  private cancelTimer: (() => void) | undefined;

  constructor(
    private readonly context: EditorContext,
    state: NamespaceState,
  ) {
    this.seen = versionOf(state);
    this.document = this.seen;
    this.lostText = new LostTextCheck(this.seen.content);
  }

  get state(): SaveState {
    if (this.isSaving && this.problem === undefined && this.choice === undefined) return 'saving';
    return this.isSaving || this.needsSave ? 'unsaved' : 'saved';
  }

  private get needsSave(): boolean {
    return (
      !isSameText(this.document, this.seen) ||
      this.unconfirmed.length > 0 ||
      this.secrets?.content === this.document.content
    );
  }

  /** Call it when the editor appears. The returned function saves the last input at once. */
  open(): () => void {
    this.isOpen = true;
    return () => {
      this.isOpen = false;
      this.encrypted = undefined;
      if (this.problem === undefined && this.choice === undefined) this.saveNow();
      this.followCache();
    };
  }

  type(content: string): void {
    this.document = { format: this.document.format, content };
    if (!this.needsSave) this.clearObstacles();
    if (this.competing !== undefined) {
      // The question must show everything that a choice would drop. A text that can be merged now needs none.
      const result = mergeTexts(this.seen, this.document, this.competing);
      this.choice = 'merged' in result ? undefined : result;
    }
    const { clock } = this.context.connection;
    this.saveAfter(Math.max(pauseMs, this.savedAt + intervalMsMin - clock.now()));
    this.context.changed();
  }

  /** Shows a change from elsewhere. Unsaved text stays, and is merged when it is saved. */
  follow(state: NamespaceState): void {
    if (this.isSaving) return;
    const next = versionOf(state);
    if (this.competing !== undefined) {
      // The other user may have corrected their text, or undone their change.
      if (!isSameVersion(next, this.competing) && this.merge(next)) this.saveNow();
    } else if (!this.needsSave && !(this.isOpen && isSameVersion(next, this.seen))) {
      if (!this.isOpen) this.lostText = new LostTextCheck(next.content);
      else if (this.lostText.isLostIn(this.document, next.content)) this.lost = this.document.content;
      this.rebase(next, next);
    }
    this.context.changed();
  }

  choose(side: 'mine' | 'theirs'): void {
    const { competing, choice } = this;
    if (competing === undefined || choice === undefined) return;
    this.lostText.advance(this.document, competing.content);
    this.rebase(competing, choice[side]);
    this.saveNow();
  }

  /** Saves the text with the user's choice for its secrets. */
  saveWith(choices: SecretChoices): void {
    this.secrets = { content: this.document.content, choices };
    this.saveNow();
  }

  /** Saves the last saved text again without encryption. Text that was typed since then is saved as usual. */
  storeCleartext(): void {
    this.secrets = { content: this.seen.content, choices: { cleartext: true } };
    this.saveNow();
  }

  restoreLost(): void {
    if (this.lost !== undefined) this.type(restoredText(this.lost, this.document));
    this.lost = undefined;
    this.saveNow();
  }

  dismissLost(): void {
    this.lost = undefined;
    this.context.changed();
  }

  discardAll(): void {
    this.cancelTimer?.();
    this.secrets = undefined;
    this.lost = undefined;
    this.rebase(this.seen, this.seen);
    this.followCache();
  }

  saveNow(): void {
    this.cancelTimer?.();
    if (this.needsSave && !this.isSaving) void this.save();
    this.context.changed();
  }

  private saveAfter(ms: number): void {
    this.cancelTimer?.();
    this.cancelTimer = this.context.connection.clock.setTimer(ms, () => {
      this.saveNow();
      // Changes from elsewhere were not shown while the text differed, even if the user then undid the input.
      if (!this.needsSave) this.followCache();
    });
  }

  private async save(): Promise<void> {
    const sent = this.document;
    const { seen } = this;
    let isMerged = false;
    this.isSaving = true;
    try {
      if (!(await this.send(sent))) isMerged = this.merge(versionOf(await this.context.connection.read()));
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    this.isSaving = false;
    if (isMerged && !isSameVersion(seen, this.seen)) this.saveNow();
    else if (isMerged || isRetried(this.problem)) this.saveAfter(retryMs);
    // A rejected text is only saved again after it has changed.
    else if (this.document !== sent && this.isOpen) this.type(this.document.content);
    else if (this.document !== sent) this.saveNow();
    if (!this.needsSave) this.followCache();
    this.context.changed();
  }

  /** Resolves with false if the draft has changed since it was read. */
  private async send({ format, content }: DocumentText): Promise<boolean> {
    const { connection } = this.context;
    const { seen, secrets } = this;
    const choices = secrets?.content === content ? secrets.choices : {};
    const request = { content, format, seen: seen.revision, ...seen.base, ...choices };
    try {
      const draft = await this.context.write(() => connection.save(request), changedPaths(seen, request));
      this.seen = { ...seen, revision: draft.revision, format, content };
      this.encrypted = this.isOpen ? draft.encrypted : undefined;
    } catch (error) {
      if (error instanceof CenterError && error.code === 'conflict') return false;
      if (error instanceof CenterError && error.code === 'unknown-outcome')
        this.unconfirmed.push({ format, content });
      throw error;
    }
    if (this.secrets === secrets) this.secrets = undefined;
    this.unconfirmed = [];
    this.savedAt = connection.clock.now();
    this.clearObstacles();
    return true;
  }

  /** Returns false if the user has to choose. */
  private merge(theirs: Version): boolean {
    const base = this.unconfirmed.find((text) => isSameText(text, theirs)) ?? this.seen;
    const result = mergeTexts(base, this.document, theirs);
    if ('merged' in result) {
      this.lostText.advance(this.document, theirs.content);
      this.rebase(theirs, result.merged);
      return true;
    }
    this.choice = result;
    this.competing = theirs;
    return false;
  }

  private rebase(seen: Version, document: DocumentText): void {
    this.seen = seen;
    this.document = document;
    this.unconfirmed = [];
    this.clearObstacles();
  }

  private clearObstacles(): void {
    this.problem = undefined;
    this.choice = undefined;
    this.competing = undefined;
  }

  private followCache(): void {
    const state = this.context.connection.cached();
    if (state !== undefined) this.follow(state);
    this.context.changed();
  }
}

function versionOf(state: NamespaceState): Version {
  const { format, content } = documentOf(state);
  const [revision, release] = [state.draft?.revision ?? '0', state.current?.release ?? '0'];
  return { format, content, revision, release, base: baseForSave(state) };
}

function isSameVersion(a: Version, b: Version): boolean {
  return a.revision === b.revision && a.release === b.release;
}

function changedPaths(from: DocumentText, to: DocumentText): readonly string[] | undefined {
  const [before, after] = [valuesOf(from), valuesOf(to)];
  return before && after && differenceOf(before, after).map(({ path }) => path);
}
