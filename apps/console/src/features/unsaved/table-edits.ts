import { type DraftDocument, type EditDraft, editsOf, type SecretChoices } from '@conclave/center-api';
import { type ConfigValue, type DocumentText, isSameOrAbsent, plainPath } from '@conclave/config-model';
import { textOf, valueOf, withLineEndingsOf } from '../../parts/value-text.js';
import { type EditorContext, isRetried, retryMs } from './draft-connection.js';
import { readerOf, seenValuesOf, type ValueReader } from './stored-values.js';
import { type SaveState } from './unsaved-drafts.js';

/** The key that an edit changes, with the stored value that its author saw. */
export interface EditTarget {
  readonly path: string;
  readonly seen: ConfigValue | undefined;
}

/** An edit of one key that is not in the draft yet. */
export interface PendingEdit extends EditTarget {
  /** Undefined for a removal. */
  readonly value: ConfigValue | undefined;
  readonly choices?: SecretChoices;
  /** Why the center has rejected it. It then waits for the user. */
  readonly rejection?: unknown;
}

export interface OpenCell extends EditTarget {
  /** Identifies the row. */
  readonly row: string;
  /** The value that the cell was opened with. It can be inherited or pending. */
  readonly shown: ConfigValue | undefined;
  /** Undefined while the text is the one that the cell was opened with. */
  readonly text?: string;
}

/** The fields of the table that are open, with their text. */
export interface TableForms {
  readonly cell?: OpenCell;
  readonly add?: { readonly path: string; readonly text: string };
  readonly paste?: { readonly text: string };
  /** A new secret has no `target`. */
  readonly secret?: { readonly target?: EditTarget; readonly path: string; readonly text: string };
}

/** The paths that the last edit encrypted without naming them, and the edit that stores them as cleartext. */
export interface EncryptedValues {
  readonly paths: readonly string[];
  readonly asCleartext: EditDraft;
}

/** The input of the table. Its edits are saved one after the other, and wait while the store is unreachable. */
export class TableEdits {
  forms: TableForms = {};
  pending: readonly PendingEdit[] = [];
  isWaiting = false;
  encrypted: EncryptedValues | undefined;
  private isSending = false;
  private cancelRetry: (() => void) | undefined;
  private document: DocumentText | undefined;
  private reader: ValueReader | undefined;

  constructor(private readonly context: EditorContext) {}

  get state(): SaveState {
    const { cell, add, paste, secret } = this.forms;
    const hasInput =
      cell?.text !== undefined ||
      [add?.path, add?.text, paste?.text, secret?.text].some((text) => text !== undefined && text !== '');
    if (hasInput || this.isWaiting || this.pending.some(isRejected)) return 'unsaved';
    return this.pending.length > 0 ? 'saving' : 'saved';
  }

  /** Sets the document that the table shows. */
  follow(document: DocumentText): void {
    if (document !== this.document) this.reader = undefined;
    this.document = document;
  }

  private storedValue(path: string): ConfigValue | undefined {
    this.reader ??= this.document && readerOf(this.document);
    return this.reader?.(path);
  }

  /** A row shows its pending edit instead of the stored value, so a further edit has the same condition. */
  targetOf(path: string): EditTarget {
    const pending = this.pendingAt(path);
    return { path, seen: pending === undefined ? this.storedValue(path) : pending.seen };
  }

  pendingAt(path: string): PendingEdit | undefined {
    return this.pending.findLast((edit) => isSamePath(edit, { path }));
  }

  /** Opens or changes a form. Undefined closes it, and discards its text. */
  setForm<Kind extends keyof TableForms>(kind: Kind, form: TableForms[Kind]): void {
    this.forms = { ...this.forms, [kind]: form };
    this.context.changed();
  }

  openCell(row: string, path: string, shown: ConfigValue | undefined): void {
    if (this.forms.cell !== undefined) this.saveCell(this.forms.cell.row);
    this.setForm('cell', { ...this.targetOf(path), row, shown });
  }

  typeInCell(typed: string): void {
    const { cell } = this.forms;
    if (cell === undefined) return;
    const original = textOf(cell.shown);
    const text = withLineEndingsOf(original, typed);
    this.setForm('cell', { ...cell, text: text === original ? undefined : text });
  }

  /** Closes the cell of a row, if it is open. An untouched cell writes nothing. */
  saveCell(row: string): void {
    const { cell } = this.forms;
    if (cell?.row !== row) return;
    const { path, seen, shown, text } = cell;
    if (text !== undefined) this.submit({ path, seen, value: valueOf(text, shown) });
    this.setForm('cell', undefined);
  }

  /** Queues an edit. It replaces a rejected edit of the same key. */
  submit({ rejection: _, ...edit }: PendingEdit): void {
    const last = this.pendingAt(edit.path);
    // The second click of a double click must not remove what a path refers to after the first.
    if (last !== undefined && !isRejected(last) && isRepetition(edit, last)) return;
    this.pending = [...this.pending.filter((each) => !isRejected(each) || !isSamePath(each, edit)), edit];
    this.context.changed();
    void this.sendNext();
  }

  discard(edit: PendingEdit): void {
    this.pending = this.pending.filter((each) => each !== edit);
    this.context.changed();
  }

  discardAll(): void {
    this.cancelRetry?.();
    this.forms = {};
    this.pending = [];
    this.isWaiting = false;
    this.forgetCleartext();
  }

  forgetCleartext(): void {
    this.encrypted = undefined;
    this.context.changed();
  }

  /** Sends an edit at once, for a caller that keeps its input and shows the error. */
  async write(edit: EditDraft): Promise<DraftDocument> {
    const paths = [...editsOf(edit).keys()];
    const draft = await this.context.write(
      () => this.context.connection.edit(edit),
      [...paths, ...(edit.takeRelease ?? [])],
    );
    const { set, encrypt } = edit;
    this.encrypted = draft.encrypted && {
      paths: draft.encrypted,
      asCleartext: { set, encrypt, cleartext: true, seenValues: seenValuesOf(paths, readerOf(draft)) },
    };
    this.context.changed();
    return draft;
  }

  private async sendNext(): Promise<void> {
    const next = this.pending.find((edit) => !isRejected(edit));
    if (next === undefined || this.isSending) return;
    this.cancelRetry?.();
    this.isSending = true;
    this.isWaiting = await this.send(next);
    this.isSending = false;
    this.context.changed();
    if (!this.isWaiting) return this.sendNext();
    this.cancelRetry = this.context.connection.clock.setTimer(retryMs, () => void this.sendNext());
  }

  /** Resolves with true if the edit has to be retried. */
  private async send(edit: PendingEdit): Promise<boolean> {
    const { path, value, seen, choices } = edit;
    try {
      const draft = await this.write({
        ...(value === undefined ? { remove: [path] } : { set: { [path]: value } }),
        seenValues: seenValuesOf([path], () => seen),
        ...choices,
      });
      this.advance(edit, readerOf(draft)(path));
    } catch (error) {
      if (isRetried(error)) return this.pending.includes(edit);
      const isReplaced = this.pendingAt(path) !== edit;
      this.pending = this.pending.flatMap((each) =>
        each !== edit ? [each] : isReplaced ? [] : [{ ...edit, rejection: error }],
      );
    }
    return false;
  }

  /** Edits that began while this one was pending are now based on the value that it has stored. */
  private advance(saved: PendingEdit, stored: ConfigValue | undefined): void {
    const advanced = <Target extends EditTarget>(target: Target): Target =>
      isSamePath(target, saved) && isSameOrAbsent(target.seen, saved.seen)
        ? { ...target, seen: stored }
        : target;
    const { cell, secret } = this.forms;
    this.pending = this.pending.filter((each) => each !== saved).map(advanced);
    this.forms = {
      ...this.forms,
      cell: cell && advanced(cell),
      secret: secret?.target === undefined ? secret : { ...secret, target: advanced(secret.target) },
    };
  }
}

export function isRejected({ rejection }: PendingEdit): boolean {
  return rejection !== undefined;
}

/** An edit with other choices is new, because it can ask to encrypt the same value. */
function isRepetition({ value, choices }: PendingEdit, earlier: PendingEdit): boolean {
  const hasNewChoices = choices !== undefined && JSON.stringify(choices) !== JSON.stringify(earlier.choices);
  return isSameOrAbsent(earlier.value, value) && !hasNewChoices;
}

function isSamePath(a: Pick<EditTarget, 'path'>, b: Pick<EditTarget, 'path'>): boolean {
  return plainPath(a.path) === plainPath(b.path);
}
