import {
  type EditDraft,
  type EffectiveConfig,
  type KeyTiming,
  type NamespaceName,
  type NamespaceState,
  secretPathsOf,
} from '@conclave/center-api';
import {
  type ConfigValue,
  type KeyChecker,
  refText,
  keepsJsonAsText,
  typedValue,
} from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { useMemo, useRef, useState } from 'react';
import { read } from '../center.js';
import { useKeyChecker, useKeyTimings } from '../declared/use-declared.js';
import { textOf } from '../parts/value-text.js';
import { type Needs, WriteButton } from '../parts/write-button.js';
import { EncryptedNotice } from '../secrets/encrypted-notice.js';
import { AddSecret } from '../secrets/secret-actions.js';
import { useViolationsAt } from '../preflight/use-preflight.js';
import { needsAnswer, SaveFailure } from '../secrets/secret-question.js';
import { useTexts } from '../texts/texts.js';
import { ago } from '../texts/time.js';
import { AddKey } from './add-key.js';
import { CompetingEdits } from './competing-edits.js';
import { DiscardButton } from './discard-button.js';
import { NotSaved } from './not-saved.js';
import { PasteValues } from './paste-values.js';
import { type TableEdits, useTableEdits } from './table-edits.js';
import { useNamedLine } from './use-named-line.js';
import { ValueLine } from './value-line.js';
import { inheritedRows, type ValueRow, valueRows } from './value-rows.js';
import { useVirtualRows, VirtualRows } from './virtual-rows.js';

interface ValueTableProps {
  readonly name: NamespaceName;
  readonly state: NamespaceState;
}

/** A table of the values of a namespace, in which each can be edited. Only visible lines are rendered. */
export function ValueTable({ name, state }: ValueTableProps) {
  const { say } = useTexts();
  const { filter = '' } = useSearch({ strict: false });
  const [isChangedOnly, setIsChangedOnly] = useState(false);
  const [opened, setOpened] = useState<'add' | 'paste'>();
  const effective = useEffective(name, state);
  const hidden = effective?.hiddenBases.map(refText) ?? [];
  const isComplete = effective === undefined ? !hasBases(state) : hidden.length === 0;
  const inherited = useMemo(
    () => ({ values: effective?.inherited ?? [], isComplete }),
    [effective, isComplete],
  );
  const needs: Needs = { role: 'editor', scope: name };
  const rows = useRows(state, effective);
  const checker = useKeyChecker(state);
  const timingOf = useKeyTimings(state);
  const { edit, typed, isSaving, isWaiting, refusal, answer, reset, encrypted, storeCleartext } =
    useTableEdits(name);
  const violationsAt = useViolationsAt(name.env, state);
  const document = state.draft ?? state.current ?? { format: state.format, content: '' };
  const shown = rows.filter(
    (row) => (!isChangedOnly || row.change !== undefined) && isMatch(row, filter.toLowerCase()),
  );
  // An answer repeats the rejected edit, which would save what the form no longer shows.
  const withdrawQuestion = (): void => {
    if (needsAnswer(refusal)) reset();
  };
  const close = (): void => {
    if (refusal !== null) reset();
    setOpened(undefined);
  };
  return (
    <>
      <CompetingEdits state={state} />
      <Tools
        needs={needs}
        filter={filter}
        changed={rows.filter(({ change }) => change !== undefined).length}
        isChangedOnly={isChangedOnly}
        showChangedOnly={setIsChangedOnly}
        open={state.format === 'text' ? undefined : setOpened}
      />
      {opened !== 'paste' && (
        <SaveFailure
          error={refusal}
          answer={(choice) =>
            // This notice shows a further error.
            void answer(choice).then(
              () => setOpened((form) => (form === 'add' ? undefined : form)),
              () => undefined,
            )
          }
        />
      )}
      <EncryptedNotice paths={encrypted} storeCleartext={storeCleartext} />
      {hidden.length > 0 && (
        <div className="notice">{say('hiddenBases', { names: hidden.join(say('listSeparator')) })}</div>
      )}
      {isWaiting && <NotSaved />}
      {opened === 'add' && (
        <AddKey
          checker={checker}
          onChange={withdrawQuestion}
          onClose={close}
          add={(path, text) => {
            const isText = keepsJsonAsText(name.namespace, effective ?? document)(path, text);
            return edit({ set: { [path]: isText ? text : typedValue(text) } });
          }}
        />
      )}
      {opened === 'paste' && (
        <PasteValues
          secrets={secretPathsOf(state)}
          document={document}
          inherited={inherited}
          onClose={close}
          take={edit}
        />
      )}
      {shown.length === 0 ? (
        <div className="sheet empty">{say(rows.length === 0 ? 'emptyNamespace' : 'noMatch')}</div>
      ) : (
        // The table shows the error.
        <Lines
          needs={needs}
          app={state.isReadOnly === true ? undefined : name}
          rows={shown}
          typed={typed}
          violationsAt={violationsAt}
          checker={checker}
          timingOf={timingOf}
          edit={(change) => void edit(change).catch(() => undefined)}
        />
      )}
      <Saved state={state} isSaving={isSaving} name={name} />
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
  open,
}: {
  readonly needs: Needs;
  readonly filter: string;
  readonly changed: number;
  readonly isChangedOnly: boolean;
  readonly showChangedOnly: (isChangedOnly: boolean) => void;
  readonly open: ((what: 'add' | 'paste') => void) | undefined;
}) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const find = (text: string): void =>
    void navigate({ to: '.', search: text === '' ? {} : { filter: text }, replace: true });
  return (
    <div className="row tools" style={{ marginBottom: 12 }}>
      <input
        className="field"
        style={{ width: 280 }}
        type="search"
        aria-label={say('filter')}
        placeholder={say('filter')}
        value={filter}
        onChange={({ target }) => find(target.value)}
      />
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
      {open !== undefined && (
        <>
          <WriteButton className="button quiet" needs={needs} onClick={() => open('paste')}>
            {say('paste')}
          </WriteButton>
          <WriteButton className="button quiet" needs={needs} onClick={() => open('add')}>
            + {say('addKey')}
          </WriteButton>
          <AddSecret />
        </>
      )}
    </div>
  );
}

function Lines({
  needs,
  app,
  rows,
  typed,
  violationsAt,
  checker,
  timingOf,
  edit,
}: {
  readonly needs: Needs;
  readonly app: NamespaceName | undefined;
  readonly rows: readonly ValueRow[];
  readonly typed: TableEdits['typed'];
  readonly violationsAt: (path: string) => readonly string[];
  readonly checker: KeyChecker;
  readonly timingOf: ((path: string) => KeyTiming) | undefined;
  readonly edit: (edit: EditDraft) => void;
}) {
  const { say } = useTexts();
  const scroller = useRef<HTMLDivElement>(null);
  const lines = useVirtualRows(rows.length, scroller);
  const named = useNamedLine(rows, lines, scroller);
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
          {(row, index) => (
            <ValueLine
              key={`${row.origin ?? ''} ${row.path}`}
              needs={needs}
              app={app}
              row={row}
              typed={typed.get(row.path)}
              violations={violationsAt(row.path)}
              warning={row.origin === undefined ? checker.warning(row.path, row.value) : undefined}
              timing={timingOf?.(row.path)}
              measure={lines.measureElement}
              index={index}
              isNamed={row.path === named}
              set={(value: ConfigValue) => edit({ set: { [row.path]: value } })}
              remove={() => edit({ remove: [row.path] })}
            />
          )}
        </VirtualRows>
      </table>
    </div>
  );
}

function Saved({
  state: { draft },
  isSaving,
  name,
}: {
  readonly state: NamespaceState;
  readonly isSaving: boolean;
  readonly name: NamespaceName;
}) {
  const { say, language } = useTexts();
  if (draft === null) return null;
  return (
    <div className="row" style={{ marginTop: 10 }}>
      <span className="small faint" role="status">
        {isSaving ? (
          say('saving')
        ) : (
          <span style={{ overflowWrap: 'anywhere' }}>
            {say('draftSaved', { name: draft.savedBy.name, time: ago(draft.savedAt, language) })}
            {say('sentenceGap')}
            {say('notLive')}
          </span>
        )}
      </span>{' '}
      <DiscardButton name={name} draft={draft} />
    </div>
  );
}

function isMatch({ path, value, isSecret }: ValueRow, wanted: string): boolean {
  if (path.toLowerCase().includes(wanted)) return true;
  return !isSecret && textOf(value).toLowerCase().includes(wanted);
}
