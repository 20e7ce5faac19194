import {
  CenterError,
  checkSeenValues,
  type DraftDocument,
  type EditDraft,
  editsOf,
  type Failure,
  type NamespaceState,
} from '@conclave/center-api';
import { differenceOf, type DocumentFormat, editDocument, valuesOf } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { editWithCondition } from './conditional-edit.js';
import { type DraftConnection } from './draft-connection.js';
import { DraftEditor } from './draft-editor.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const settle = () => vi.advanceTimersByTimeAsync(30_000);
const lostResponse: Failure = { code: 'unknown-outcome', message: '' };

/** One draft, with the center's checks of a write. The console may not import the center itself. */
class Draft {
  state: NamespaceState;
  writes = 0;
  readonly edits: EditDraft[] = [];
  /** Rejects every write before it is applied. */
  rejection: Failure | undefined;
  losesNextResponse = false;

  constructor(content: string, format: DocumentFormat = 'yaml') {
    const releasedBy = { kind: 'person', name: 'root', verified: true } as const;
    const history = { releasedAt: 0, releasedBy, comment: '', lastChanges: {} };
    const current = { release: '1', revision: '1', format, content, extends: [], ...history };
    this.state = {
      env: 'dev',
      app: 'shop',
      namespace: 'main',
      format,
      isPublic: false,
      current,
      draft: null,
    };
  }

  get document() {
    return this.state.draft ?? this.state.current!;
  }

  put(name: string, content: string): DraftDocument {
    const { format, revision } = this.document;
    const [by, at] = [{ kind: 'person', name, verified: true } as const, Number(revision) + 1];
    const [before, after] = [valuesOf(this.document), valuesOf({ format, content })];
    const changes = (after === undefined ? [] : differenceOf(valuesOf(this.state.current!)!, after)).map(
      (change) =>
        (before?.get(change.path) === change.after &&
          this.state.draft?.changes.find(({ path }) => path === change.path)) || { ...change, by, at },
    );
    const draft = { revision: String(at), format, content, extends: [], basedOn: '1', changes };
    this.state = { ...this.state, draft: { ...draft, savedAt: at, savedBy: by } };
    return this.state.draft!;
  }

  edited(edit: EditDraft): string {
    this.edits.push(edit);
    const { format, content } = this.document;
    const next = { format, content: editDocument(format, content, editsOf(edit)) };
    if (edit.seenValues) checkSeenValues(editsOf(edit).keys(), edit.seenValues, this.document, next);
    return next.content;
  }

  /** Opens a browser tab. It sees the changes of others when `refresh` is called. */
  open(user = 'ann') {
    let cached = this.state;
    const write = async (contentOf: () => string): Promise<DraftDocument> => {
      await new Promise((resolve) => setTimeout(resolve, 100));
      if (this.rejection) throw new CenterError(this.rejection);
      const draft = this.put(user, contentOf());
      this.writes += 1;
      if (this.losesNextResponse) {
        this.losesNextResponse = false;
        throw new CenterError(lostResponse);
      }
      cached = this.state;
      return draft;
    };
    const connection: DraftConnection = {
      clock: {
        now: () => Date.now(),
        setTimer: (ms, callback) => {
          const timer = setTimeout(callback, ms);
          return () => clearTimeout(timer);
        },
      },
      cached: () => cached,
      read: () => Promise.resolve((cached = this.state)),
      edit: (edit) => write(() => this.edited(edit)),
      save: ({ content, seen }) =>
        write(() => {
          if (seen === (this.state.draft?.revision ?? '0')) return content;
          throw new CenterError({ code: 'conflict', message: '' });
        }),
    };
    const editor = new DraftEditor(cached, connection, () => undefined);
    const refresh = (): void => editor.follow((cached = this.state), user);
    refresh();
    const { table, text } = editor;
    const enter = (path: string, typed: string): void => {
      table.openCell(path, path, valuesOf(cached.draft ?? cached.current!)!.get(path));
      table.typeInCell(typed);
      table.saveCell(path);
    };
    return { editor, table, text, refresh, enter };
  }
}

describe('a cell', () => {
  it('writes nothing if its text is unchanged, even with Windows line endings', async () => {
    const draft = new Draft('a: "x\\r\\ny"\n');
    const { table, refresh } = draft.open();
    table.openCell('a', 'a', 'x\r\ny');
    draft.put('bob', 'a: 50\n');
    refresh();
    table.typeInCell('x\nyz');
    expect([table.state, table.forms.cell?.text]).toEqual(['unsaved', 'x\r\nyz']);
    table.typeInCell('x\ny');
    table.saveCell('a');
    await settle();
    expect([draft.writes, table.state]).toEqual([0, 'saved']);
  });

  it('keeps its value when the key has changed since it was opened, and saves later edits', async () => {
    const draft = new Draft('a: 1\nb: 1\n');
    const { table, refresh, enter } = draft.open();
    table.openCell('a', 'a', 1);
    table.typeInCell('111');
    draft.put('ann', 'a: 222\nb: 1\n');
    refresh();
    enter('b', '2');
    await settle();
    expect(draft.document.content).toBe('a: 222\nb: 2\n');
    expect(table.pending).toMatchObject([{ value: 111, rejection: { reason: 'value-changed' } }]);
    expect(table.state).toBe('unsaved');
    table.submit({ ...table.pending[0]!, seen: 222 });
    await settle();
    expect([draft.document.content, table.state]).toEqual(['a: 111\nb: 2\n', 'saved']);
  });

  it('does not conflict with its own pending edit, or with its retry', async () => {
    const draft = new Draft('a: 1\n');
    const { table, enter } = draft.open();
    draft.losesNextResponse = true;
    enter('a', '2');
    enter('a', '3');
    expect(table.state).toBe('saving');
    await vi.advanceTimersByTimeAsync(500);
    expect(table.state).toBe('unsaved');
    await settle();
    expect([draft.document.content, table.state]).toEqual(['a: 3\n', 'saved']);
  });

  it('is encrypted while the same value is queued as cleartext, once for a double click', async () => {
    const draft = new Draft('a: 1\n');
    const { table, enter } = draft.open();
    enter('a', 'hunter');
    for (let click = 0; click < 2; click++)
      table.submit({ ...table.targetOf('a'), value: 'hunter', choices: { encrypt: ['a'] } });
    await settle();
    expect(draft.edits.map(({ encrypt }) => encrypt)).toEqual([undefined, ['a']]);
    expect(table.state).toBe('saved');
  });

  it('is not saved after the user has discarded it', async () => {
    const draft = new Draft('a: 1\n');
    const { editor, enter } = draft.open();
    draft.rejection = { code: 'unavailable', message: '' };
    enter('a', '2');
    await settle();
    editor.discardAll();
    draft.rejection = undefined;
    await settle();
    expect(draft.writes).toBe(0);
  });
});

describe('a saved edit', () => {
  it.each([
    ['another user', 'bob', 'a: 3\n', 'bob'],
    ['the same user elsewhere', 'ann', 'a: 3\n', undefined],
    ['a revert, whose author is unknown', 'bob', 'a: 1\n', undefined],
  ])('is reported as overwritten by %s', async (_, user, content, author) => {
    const draft = new Draft('a: 1\n');
    const { editor, refresh, enter } = draft.open();
    enter('a', '2');
    await settle();
    draft.put(user, content);
    draft.put('eve', `${content}b: 1\n`);
    refresh();
    expect(editor.ownEdits.overwritten).toEqual([{ path: 'a', value: 2, author }]);
  });

  it('is not reported when this tab changes or reverts it', async () => {
    const draft = new Draft('a: 1\n');
    const { editor, text, refresh, enter } = draft.open();
    for (const change of [() => enter('a', '2'), () => text.type('a: 3\n'), () => enter('a', '1')]) {
      change();
      await settle();
      refresh();
      expect(editor.ownEdits.overwritten).toEqual([]);
    }
    expect(draft.writes).toBe(3);
  });
});

describe('a text', () => {
  it('outlasts its editor while the draft is invalid, and is merged once that is corrected', async () => {
    const draft = new Draft('a: 1\n');
    const { text, refresh } = draft.open();
    const close = text.open();
    text.type('a: 1\nmine: 1\n');
    draft.put('bob', 'a: 1\ntimeout\n');
    close();
    await settle();
    expect([text.state, text.choice?.cause]).toEqual(['unsaved', 'their-syntax']);
    draft.put('bob', 'a: 1\ntimeout: 5\n');
    refresh();
    await settle();
    expect([draft.document.content, text.state]).toEqual(['a: 1\nmine: 1\ntimeout: 5\n', 'saved']);
  });

  it.each([
    ['yaml', 'a: 2\nb: 1\n', 'a: 3\nc: 1\n', 'both-changed', 'a: 2\nb: 1\nc: 1\n', 'a: 3\nb: 1\nc: 1\n'],
    ['yaml', 'a: [\n', 'a: 3\n', 'own-syntax', 'a: [\n', 'a: 3\n'],
    ['text', 'mine', 'theirs', 'unmergeable', 'mine', 'theirs'],
  ] as const)(
    'in %s waits for a choice between %j and %j',
    async (format, mine, theirs, cause, ...results) => {
      for (const [at, side] of (['mine', 'theirs'] as const).entries()) {
        const draft = new Draft('a: 1\n', format);
        const { text } = draft.open();
        text.open();
        text.type(mine);
        draft.put('bob', theirs);
        await settle();
        expect([draft.document.content, text.document.content]).toEqual([theirs, mine]);
        expect(text.choice?.cause).toBe(cause);
        text.choose(side);
        await settle();
        expect([draft.document.content, text.document.content]).toEqual([results[at], results[at]]);
        expect(text.state).toBe('saved');
      }
    },
  );

  it.each(['a: 23\n', 'a: 1\n'])('becomes %j after a save whose response was lost', async (content) => {
    const draft = new Draft('a: 1\n');
    const { text } = draft.open();
    text.open();
    draft.losesNextResponse = true;
    text.type('a: 2\n');
    await vi.advanceTimersByTimeAsync(1_500);
    text.type(content);
    await settle();
    expect([draft.document.content, text.state]).toEqual([content, 'saved']);
  });

  it('shows later input in its choice, and does not claim the text that the user has accepted', async () => {
    const draft = new Draft('a: 1\n');
    const { text, refresh } = draft.open();
    text.open();
    text.type('a: 1\nmine: 1\n');
    draft.put('bob', 'a: 1 # by bob\ntimeout\n');
    await settle();
    text.type('a: 1\nmine: 1\nlater: 1\n');
    expect(text.choice?.mine.content).toContain('later: 1');
    text.choose('theirs');
    await settle();
    draft.put('bob', 'a: 1\ntimeout: 5\n');
    refresh();
    expect([text.document.content, text.lost]).toEqual(['a: 1\ntimeout: 5\n', undefined]);
  });

  it.for(['timeout', 'a: 1'])(
    'reports the invalid line "%s" only once a save has dropped it',
    async (line) => {
      const draft = new Draft('a: 1\n');
      const { text, refresh } = draft.open();
      text.open();
      text.type(`a: 1\n${line}\n`);
      await settle();
      draft.put('bob', `a: 1\n${line}\nb: 1\n`);
      refresh();
      expect(text.lost).toBeUndefined();
      draft.put('bob', 'a: 1\nb: 1\n');
      refresh();
      expect(text.lost).toBe(`a: 1\n${line}\nb: 1\n`);
    },
  );

  it('stays unsaved after a rejection, until the user retries or discards it', async () => {
    const draft = new Draft('a: 1\n');
    const { text, refresh } = draft.open();
    draft.rejection = { code: 'forbidden', message: '' };
    text.type('a: 2\n');
    await settle();
    draft.put('bob', 'a: 3\n');
    refresh();
    expect([text.state, text.document.content]).toEqual(['unsaved', 'a: 2\n']);
    text.discardAll();
    expect([text.state, text.document.content]).toEqual(['saved', 'a: 3\n']);
  });
});

it('checks the condition itself for a center that does not know it', async () => {
  const draft = new Draft('a: 50\n');
  const unsupported: Failure = { code: 'invalid', reason: 'unsupported', field: 'seenValues', message: '' };
  const center = {
    namespace: () => Promise.resolve(draft.state),
    editDraft: (_: unknown, edit: EditDraft) =>
      'seenValues' in edit
        ? Promise.reject(new CenterError(unsupported))
        : Promise.resolve(draft.put('ann', draft.edited(edit))),
  };
  const edit = (a: number) => editWithCondition(center, draft.state, { set: { a: 2 }, seenValues: { a } });
  await expect(edit(1)).rejects.toMatchObject({ reason: 'value-changed' });
  expect((await edit(50)).content).toBe('a: 2\n');
});
