import './value-table.css';
import {
  type EffectiveConfig,
  type KeyTiming,
  type NamespaceName,
  type NamespaceState,
  secretPathsOf,
} from '@conclave/center-api';
import {
  type ConfigValue,
  type KeyChecker,
  keepsJsonAsText,
  plainPath,
  refText,
  typedValue,
  valuesOf,
} from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { Link, useNavigate, useSearch } from '@tanstack/react-router';
import { type ReactElement, use, useEffect, useMemo, useRef, useState } from 'react';
import { read } from '../../data/center.js';
import { useKeyChecker, useKeyTimings } from '../../data/use-declared.js';
import { useWrite } from '../../data/use-write.js';
import { useConnection } from '../../parts/connection.js';
import { Failure } from '../../parts/failure.js';
import { useAgo } from '../../parts/use-time-text.js';
import { useUrlText } from '../../parts/use-url-text.js';
import { textOf } from '../../parts/value-text.js';
import { useVirtualRows, VirtualRows } from '../../parts/virtual-rows.js';
import { EditLock, type Needs, useDenial, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { useViolationsAt } from '../preflight/use-preflight.js';
import { EncryptedNotice } from '../secrets/encrypted-notice.js';
import { type DraftEditor } from '../unsaved/draft-editor.js';
import { WaitingNotice } from '../unsaved/save-status.js';
import { documentOf } from '../unsaved/stored-values.js';
import { type EncryptedValues, type TableEdits } from '../unsaved/table-edits.js';
import { useEditorState } from '../unsaved/unsaved-drafts.js';
import { AddKey, emptyKey } from './add-key.js';
import { CompetingEdits } from './competing-edits.js';
import { DiscardButton } from './discard-button.js';
import { PasteValues } from './paste-values.js';
import { RejectedEdits } from './rejected-edits.js';
import { SecretForm } from './secret-form.js';
import { useNamedLine } from './use-named-line.js';
import { ValueCells } from './value-cells.js';
import { inheritedRows, type ValueRow, valueRows } from './value-rows.js';

interface ValueTableProps {
  readonly editor: DraftEditor;
  readonly state: NamespaceState;
}

/** A table of the values of a namespace, in which each can be edited. Only visible lines are rendered. */
export function ValueTable({ editor, state }: ValueTableProps): ReactElement {
  const { say } = useTexts();
  const lock = use(EditLock);
  // A draft with a syntax error has no values. Any user who pauses in the Text tab can save one.
  const isInvalid = state.draft?.problem !== undefined && valuesOf(state.draft) === undefined;
  const shown = useMemo(() => (isInvalid ? { ...state, draft: null } : state), [isInvalid, state]);
  useEffect(() => () => editor.table.forgetCleartext(), [editor]);
  return (
    <>
      <CompetingEdits editor={editor} state={state} />
      {isInvalid && (
        <div className="notice row question">
          <span className="grow">
            {say(state.current === null ? 'invalidDraftLock' : 'invalidDraftTable')}
          </span>
          <Link className="button" to="/$env/$app/$namespace" params={editor.name} search={{ view: 'text' }}>
            {say('invalidDraftOpen')}
          </Link>
        </div>
      )}
      <EditLock value={isInvalid ? say('invalidDraftLock') : lock}>
        <RejectedEdits table={editor.table} state={state} />
        <Values editor={editor} state={shown} isInvalid={isInvalid} />
      </EditLock>
      <LastSave state={state} name={editor.name} />
    </>
  );
}

function Values({
  editor,
  state,
  isInvalid,
}: ValueTableProps & { readonly isInvalid: boolean }): ReactElement {
  const { say } = useTexts();
  const { name, table } = editor;
  const { filter = '' } = useSearch({ strict: false });
  const [isChangedOnly, setIsChangedOnly] = useState(false);
  const effective = useEffective(name, state);
  const hidden = effective?.hiddenBases.map(refText) ?? [];
  const isComplete = effective === undefined ? !hasBases(state) : hidden.length === 0;
  const inherited = useMemo(
    () => ({ values: effective?.inherited ?? [], isComplete }),
    [effective, isComplete],
  );
  const inheritedPaths = useMemo(() => inherited.values.map(({ path }) => path), [inherited]);
  const needs = useMemo((): Needs => ({ role: 'editor', scope: name }), [name]);
  const rows = useRows(state, effective);
  const checker = useKeyChecker(state);
  const timingOf = useKeyTimings(state);
  const violationsAt = useViolationsAt(name.env, state);
  const isPasting = useEditorState(() => table.forms.paste !== undefined);
  const document = documentOf(state);
  const destination = { table, document, inheritedPaths };
  const changed = rows.filter(({ change }) => change !== undefined);
  // Without changes, the button that would turn this filter off is gone.
  const candidates = isChangedOnly && changed.length > 0 ? changed : rows;
  const shown = filter === '' ? candidates : candidates.filter((row) => isMatch(row, filter.toLowerCase()));
  const parse = (path: string, text: string): ConfigValue =>
    keepsJsonAsText(name.namespace, effective ?? document)(path, text) ? text : typedValue(text);
  return (
    <>
      <Tools
        needs={needs}
        filter={filter}
        changed={changed.length}
        isChangedOnly={isChangedOnly}
        showChangedOnly={setIsChangedOnly}
        table={state.format === 'text' ? undefined : table}
      />
      <SaveNotices table={table} />
      {hidden.length > 0 && (
        <div className="notice">{say('hiddenBases', { names: hidden.join(say('listSeparator')) })}</div>
      )}
      <AddKey destination={destination} needs={needs} checker={checker} parse={parse} />
      <SecretForm destination={destination} state={state} />
      {isPasting && (
        <PasteValues secrets={secretPathsOf(state)} document={document} inherited={inherited} table={table} />
      )}
      {shown.length > 0 ? (
        <Lines
          table={table}
          needs={needs}
          app={state.isReadOnly === true ? undefined : name}
          rows={shown}
          violationsAt={violationsAt}
          checker={checker}
          timingOf={timingOf}
        />
      ) : (
        (rows.length > 0 || !isInvalid) && (
          <div className="sheet empty">{say(rows.length === 0 ? 'emptyNamespace' : 'noMatch')}</div>
        )
      )}
    </>
  );
}

function SaveNotices({ table }: { readonly table: TableEdits }): ReactElement {
  const isWaiting = useEditorState(() => table.isWaiting);
  const encrypted = useEditorState(() => table.encrypted);
  const { mutate, error } = useWrite({
    mutationFn: ({ asCleartext }: EncryptedValues) => table.write(asCleartext),
    gcTime: 0,
  });
  return (
    <>
      {encrypted !== undefined && (
        <>
          <Failure error={error} />
          <EncryptedNotice paths={encrypted.paths} storeCleartext={() => mutate(encrypted)} />
        </>
      )}
      {isWaiting && <WaitingNotice />}
    </>
  );
}

function useRows(state: NamespaceState, effective: EffectiveConfig | undefined): readonly ValueRow[] {
  return useMemo(() => {
    const own = valueRows(state);
    return [...own, ...inheritedRows(own, effective?.inherited ?? [], secretPathsOf(state))];
  }, [state, effective]);
}

/** Undefined without bases, while it loads, and for a draft that cannot be merged. */
function useEffective(name: NamespaceName, state: NamespaceState): EffectiveConfig | undefined {
  const enabled = hasBases(state);
  const { data, isError } = useQuery({
    ...read.effectiveDraft(name),
    enabled,
  });
  return enabled && !isError ? data : undefined;
}

function hasBases({ draft, current }: NamespaceState): boolean {
  return ((draft ?? current)?.extends.length ?? 0) > 0;
}

function Tools({
  needs,
  filter,
  changed,
  isChangedOnly,
  showChangedOnly,
  table,
}: {
  readonly needs: Needs;
  readonly filter: string;
  readonly changed: number;
  readonly isChangedOnly: boolean;
  readonly showChangedOnly: (isChangedOnly: boolean) => void;
  /** Undefined if no keys can be added. */
  readonly table: TableEdits | undefined;
}) {
  const { say } = useTexts();
  return (
    <div className="row tools" style={{ marginBottom: 12 }}>
      <FilterField filter={filter} />
      {changed > 0 && (
        <button
          type="button"
          className="chip"
          aria-pressed={isChangedOnly}
          onClick={() => showChangedOnly(!isChangedOnly)}
        >
          {say('changedOnly')} {changed}
        </button>
      )}
      <span className="grow" />
      {table !== undefined && (
        <>
          <WriteButton
            className="button quiet"
            needs={needs}
            onClick={() => table.setForm('paste', table.forms.paste ?? { text: '' })}
          >
            {say('paste')}
          </WriteButton>
          <WriteButton
            className="button quiet"
            needs={needs}
            onClick={() => table.setForm('add', table.forms.add ?? emptyKey)}
          >
            + {say('addKey')}
          </WriteButton>
          <WriteButton
            className="button quiet"
            needs={needs}
            onClick={() => table.setForm('secret', emptyKey)}
          >
            + {say('addSecret')}
          </WriteButton>
        </>
      )}
    </div>
  );
}

/** A component of its own, so that a keystroke renders nothing else. */
function FilterField({ filter }: { readonly filter: string }): ReactElement {
  const { say } = useTexts();
  const navigate = useNavigate();
  const field = useUrlText(
    filter,
    (text) => void navigate({ to: '.', search: text === '' ? {} : { filter: text }, replace: true }),
  );
  return (
    <input
      className="field"
      style={{ width: 280 }}
      type="search"
      aria-label={say('filter')}
      placeholder={say('filter')}
      {...field}
    />
  );
}

function Lines({
  needs,
  app,
  rows,
  table,
  violationsAt,
  checker,
  timingOf,
}: {
  readonly needs: Needs;
  readonly app: NamespaceName | undefined;
  readonly rows: readonly ValueRow[];
  readonly table: TableEdits;
  readonly violationsAt: (path: string) => readonly string[];
  readonly checker: KeyChecker;
  readonly timingOf: ((path: string) => KeyTiming) | undefined;
}) {
  const { say } = useTexts();
  const scroller = useRef<HTMLDivElement>(null);
  const lines = useVirtualRows(rows.length, scroller);
  const isNamed = useNamedLine(rows, lines, scroller);
  const denial = useDenial(needs);
  const { isLost } = useConnection();
  return (
    <div className="sheet scroller stacked" ref={scroller} tabIndex={-1}>
      <table aria-rowcount={rows.length}>
        <thead>
          <tr>
            <th style={{ width: '26%' }}>{say('key')}</th>
            <th>{say('value')}</th>
            <th style={{ width: 100 }}>{say('timingColumn')}</th>
            <th style={{ width: 208 }}>{say('lastChange')}</th>
          </tr>
        </thead>
        <VirtualRows rows={rows} lines={lines}>
          {(row, index) => {
            const violations = violationsAt(row.path);
            return (
              <tr
                key={`${row.origin ?? ''} ${row.path}`}
                ref={lines.measureElement}
                data-index={index}
                aria-current={isNamed(row.path) ? 'true' : undefined}
                className={row.change !== undefined ? 'changed' : row.origin === undefined ? '' : 'dim'}
              >
                <ValueCells
                  table={table}
                  needs={needs}
                  denial={denial}
                  isOffline={isLost}
                  app={app}
                  row={row}
                  violations={violations.length === 0 ? undefined : violations}
                  checker={checker}
                  timing={timingOf?.(row.path)}
                />
              </tr>
            );
          }}
        </VirtualRows>
      </table>
    </div>
  );
}

function LastSave({
  state: { draft },
  name,
}: {
  readonly state: NamespaceState;
  readonly name: NamespaceName;
}) {
  const { say } = useTexts();
  const time = useAgo(draft?.savedAt);
  if (draft === null) return null;
  return (
    <div className="row" style={{ marginTop: 10 }}>
      <span className="small faint" style={{ overflowWrap: 'anywhere' }}>
        {say('draftSaved', { name: draft.savedBy.name, time })}
        {say('sentenceGap')}
        {say('notLive')}
      </span>{' '}
      <DiscardButton name={name} draft={draft} />
    </div>
  );
}

function isMatch({ path, value, isSecret }: ValueRow, wanted: string): boolean {
  if (plainPath(path).toLowerCase().includes(wanted)) return true;
  return !isSecret && textOf(value).toLowerCase().includes(wanted);
}
