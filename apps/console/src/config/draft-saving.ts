import {
  baseForSave,
  CenterError,
  type DraftDocument,
  type NamespaceName,
  type NamespaceState,
  type SaveDraft,
} from '@conclave/center-api';
import { ConfigModelError, type DocumentFormat, mergeDrafts, valuesOf } from '@conclave/config-model';
import { center, queries } from '../center.js';
import { needsAnswer, type SecretAnswer } from '../secrets/secret-question.js';
import { isTriedAgain } from './not-saved.js';
import { ownEdits } from './own-edits.js';

/**
 * The text is saved after this pause in typing. The history keeps every save, so there should not be too
 * many.
 */
const pauseMs = 1_000;
const leastMs = 10_000;
/** A slow center delays a navigation by at most this long. */
const leavingWaitMs = 3_000;

/** The state that the text on the page is based on. */
interface Seen {
  readonly revision: string;
  readonly release: string;
  readonly base: Pick<SaveDraft, 'basedOn' | 'seenRelease'>;
  readonly content: string;
  readonly format: DocumentFormat;
}

/** The values that the last save encrypted. The editor keeps their cleartext, because the user may still be typing. */
export interface Encrypted {
  readonly paths: readonly string[] | undefined;
  readonly storeCleartext: () => void;
}

export function seenIn(state: NamespaceState): Seen {
  const { draft, current, format } = state;
  return {
    revision: draft?.revision ?? '0',
    release: current?.release ?? '0',
    base: baseForSave(state),
    content: draft?.content ?? current?.content ?? '',
    format,
  };
}

/** Saves the entered text, with one request at a time. */
export class DraftSaving {
  text: string;
  show: (text: string) => void = () => undefined;
  private timer: number | undefined;
  /** The last text that came from the center. The user has typed whatever differs from it. */
  private loaded: string;
  private readonly ownComments = new Set<string>();
  private savedAt = 0;
  private isSaving = false;
  /** True while the store does not respond. */
  private isWaiting = false;
  private isLeft = false;
  /** The user has asked to store the saved text without encryption. */
  private wantsCleartext = false;
  /** The user's choice for the new secrets of the next save. */
  private choice: SecretAnswer = {};
  /** Resolves with the error of the last save, if it had one. */
  private lastSave: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly name: NamespaceName,
    private seen: Seen,
    private readonly told: {
      readonly failed: (error: unknown) => void;
      readonly mergedBoth: (paths: readonly string[]) => void;
      readonly lostText: (text: string) => void;
      readonly encrypted: (encrypted: Encrypted | undefined) => void;
    },
  ) {
    this.text = seen.content;
    this.loaded = seen.content;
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

  /** Shows a change from elsewhere. Unsaved input stays, and is merged when it is saved. */
  follow(next: Seen): void {
    const { revision, release } = this.seen;
    if (this.isSaving || !this.isDone || (next.revision === revision && next.release === release)) return;
    if (this.losesText(next.content)) this.told.lostText(this.text);
    this.seen = next;
    this.text = next.content;
    this.loaded = next.content;
    this.show(next.content);
  }

  /** `OwnEdits` reports overwritten values. Comments and invalid text have no path, so they are checked here. */
  private losesText(next: string): boolean {
    if (next === this.text || this.seen.format === 'text') return false;
    if (this.text !== this.loaded && valuesOf(this.seen) === undefined) return true;
    const [loaded, kept] = [new Set(commentsOf(this.loaded)), new Set(commentsOf(next))];
    const comments = commentsOf(this.text);
    for (const comment of comments) if (!loaded.has(comment)) this.ownComments.add(comment);
    return comments.some((comment) => this.ownComments.has(comment) && !kept.has(comment));
  }

  /** Brings back a lost text. It gets the draft's current values, unless one of the texts is invalid. */
  restore(content: string): void {
    const { format } = this.seen;
    const lost = { format, content };
    try {
      this.typed(mergeDrafts(lost, lost, { format, content: this.text }).content);
    } catch (error) {
      if (!(error instanceof ConfigModelError)) throw error;
      this.typed(content);
    }
    this.show(this.text);
    void this.save();
  }

  answer(choice: SecretAnswer): void {
    this.choice = choice;
    void this.save();
  }

  /** Saves the last input before the user leaves. Resolves with true if it would be lost without a choice or a correction. */
  async asksBeforeLeaving(): Promise<boolean> {
    if (this.isDone || this.isWaiting) return false;
    const timeout = new Promise((resolve) => window.setTimeout(resolve, leavingWaitMs));
    const problem = await Promise.race([this.lastSave.then(() => this.save()), timeout]);
    return (problem instanceof CenterError && problem.field === 'content') || needsAnswer(problem);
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

  private save(): Promise<unknown> {
    if (this.isDone) return Promise.resolve();
    if (!this.isSaving) this.lastSave = this.send();
    return this.lastSave;
  }

  private async send(): Promise<unknown> {
    this.isSaving = true;
    const content = this.text;
    // Text that was typed since then may have a secret that the user has not been asked about.
    const choices = this.wantsCleartext && content === this.seen.content ? { cleartext: true } : this.choice;
    this.wantsCleartext = false;
    this.choice = {};
    let problem: unknown;
    try {
      const { revision: seen, base, format } = this.seen;
      this.saved(
        await center().saveDraft(this.name, { content, format, seen, ...base, ...choices }),
        content,
      );
    } catch (error) {
      const isConflict = error instanceof CenterError && error.code === 'conflict';
      problem = isConflict ? await this.merge().catch((reason: unknown) => reason) : error;
    }
    this.isSaving = false;
    this.told.failed(problem);
    this.isWaiting = isTriedAgain(problem);
    const isRefused = problem !== undefined && !this.isWaiting;
    // Rejected text is saved again only after it was changed.
    if (!this.isDone && (!isRefused || this.text !== content)) this.typed(this.text);
    this.endIfDone();
    return problem;
  }

  private saved(draft: DraftDocument, content: string): void {
    const { revision, encrypted } = draft;
    ownEdits(this.name, draft.savedBy.name).remember(draft);
    this.seen = { ...this.seen, revision, content };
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

function commentsOf(text: string): readonly string[] {
  return text.match(/(?<=^|\s)#.*/gm) ?? [];
}
