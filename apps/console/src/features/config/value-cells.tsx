import { type KeyTiming } from '@conclave/center-api';
import { type ConfigValue, type KeyChecker, plainPath } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { memo, type ReactElement, type ReactNode } from 'react';
import { When } from '../../parts/when.js';
import { type Needs, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { KeyWarningLine } from '../declared/key-warnings.js';
import { SecretActions } from '../secrets/secret-actions.js';
import { type TableEdits } from '../unsaved/table-edits.js';
import { ValueCell } from './value-cell.js';
import { type ValueRow } from './value-rows.js';

interface ValueCellsProps {
  readonly table: TableEdits;
  readonly needs: Needs;
  readonly denial: string | undefined;
  readonly isOffline: boolean;
  /** The app whose instances the key links to. Undefined when the user cannot view them. */
  readonly app: { readonly env: string; readonly app: string } | undefined;
  readonly row: ValueRow;
  /** Why running instances would reject the value. Undefined if they would not. */
  readonly violations: readonly string[] | undefined;
  readonly checker: KeyChecker;
  /** Undefined while it loads. */
  readonly timing: KeyTiming | undefined;
}

/** The cells of one row. Filtering and scrolling render the table again, but not the rows that stay. */
export const ValueCells = memo(function ValueCells({
  table,
  needs,
  denial,
  isOffline,
  app,
  row,
  violations,
  checker,
  timing,
}: ValueCellsProps): ReactElement {
  const { say } = useTexts();
  const { path, value, change, by, at, origin } = row;
  const submit = (next: ConfigValue | undefined): void =>
    table.submit({ ...table.targetOf(path), value: next });
  const editSecret = (): void => table.setForm('secret', { target: table.targetOf(path), path, text: '' });
  return (
    <>
      <td className="mono">
        <KeyLink app={app} path={path} />
      </td>
      <td>
        <div className="row">
          <ValueCell table={table} row={row} denial={denial} isOffline={isOffline} />
          {row.isAborted === true && <span className="chip warn">{say('abortedMark')}</span>}
          {origin === undefined && (
            <SecretActions path={path} value={value} isSecret={row.isSecret} onEdit={editSecret} />
          )}
        </div>
        {violations === undefined && origin === undefined && (
          <KeyWarningLine warning={checker.warning(path, value)} />
        )}
        {violations?.map((message) => (
          <div key={message} className="cell-violation" role="alert">
            {message}
          </div>
        ))}
      </td>
      <td
        className="small dim"
        data-label={say('timingColumn') + say('colon')}
        title={timing && say(`timing_${timing}`)}
      >
        {timing && say(`timingCell_${timing}`)}
      </td>
      <td className="dim">
        <span className="row">
          <span className="grow cut">
            {origin !== undefined && say('inheritedFrom', { name: origin })}
            {origin === undefined && by === undefined && '–'}
            {by !== undefined && at !== undefined && <LastChange by={by} at={at} />}
          </span>
          {origin === undefined && (
            <Way
              needs={needs}
              change={change}
              path={plainPath(path)}
              submit={submit}
              isThere={value !== undefined}
            />
          )}
        </span>
      </td>
    </>
  );
});

function KeyLink({ app, path }: Pick<ValueCellsProps, 'app'> & { readonly path: string }): ReactNode {
  const { say } = useTexts();
  if (app === undefined) return plainPath(path);
  return (
    <Link
      className="link"
      to="/$env/$app/-/instances"
      params={{ env: app.env, app: app.app }}
      search={{ key: path }}
      title={say('explainCompare')}
    >
      {plainPath(path) || say('text')}
    </Link>
  );
}

/** A button that restores the value in force, or removes the value. */
function Way({
  needs,
  change,
  path,
  submit,
  isThere,
}: Pick<ValueRow, 'change' | 'path'> & {
  readonly needs: Needs;
  /** Undefined removes the value. */
  readonly submit: (value: ConfigValue | undefined) => void;
  readonly isThere: boolean;
}) {
  const { say } = useTexts();
  const before = change?.before;
  const isRevert = change !== undefined && change.isSecret !== true;
  if (!isThere && before === undefined) return null;
  return (
    <WriteButton
      className="way"
      needs={needs}
      aria-label={say(isRevert ? 'revert' : 'remove', { path })}
      title={say(isRevert ? 'revert' : 'remove', { path })}
      onClick={() => submit(isRevert ? before : undefined)}
    >
      {isRevert ? '↶' : '×'}
    </WriteButton>
  );
}

/** A long username fills the cell, so the tooltip repeats it with the time. */
function LastChange({
  by,
  at,
}: {
  readonly by: { readonly name: string };
  readonly at: number;
}): ReactElement {
  const { language } = useTexts();
  return (
    <span title={`${by.name} · ${exact(at, language)}`}>
      {by.name} · <When at={at} />
    </span>
  );
}
