import { type KeyTiming } from '@conclave/center-api';
import { type ConfigValue, type KeyWarning } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type KeyboardEvent, type ReactNode, useRef, useState } from 'react';
import { KeyWarningLine } from '../declared/key-warnings.js';
import { useConnection } from '../parts/connection.js';
import { displayText, textOf, valueOf } from '../parts/value-text.js';
import { Change } from '../parts/values.js';
import { When } from '../parts/when.js';
import { type Needs, useDenial, WriteButton } from '../parts/write-button.js';
import { SecretActions } from '../secrets/secret-actions.js';
import { useTexts } from '../texts/texts.js';
import { exact } from '../texts/time.js';
import { type ValueRow } from './value-rows.js';

interface ValueLineProps {
  readonly needs: Needs;
  /** The app whose instances the key links to. Undefined when the user cannot view them. */
  readonly app: { readonly env: string; readonly app: string } | undefined;
  readonly row: ValueRow;
  /** The entered value, until the draft has it. */
  readonly typed: ConfigValue | undefined;
  /** Why running instances would reject the value. */
  readonly violations: readonly string[];
  readonly warning: KeyWarning | undefined;
  /** Undefined while it loads. */
  readonly timing: KeyTiming | undefined;
  readonly measure: (line: HTMLElement | null) => void;
  readonly index: number;
  /** True when the address names this line. */
  readonly isNamed: boolean;
  readonly set: (value: ConfigValue) => void;
  readonly remove: () => void;
}

/** One value in the table. A click or Enter starts editing, Enter saves the draft, and Escape cancels. */
export function ValueLine({
  needs,
  app,
  row,
  typed,
  violations,
  warning,
  timing,
  measure,
  index,
  isNamed,
  set,
  remove,
}: ValueLineProps) {
  const { say } = useTexts();
  const { path, value, change, by, at, origin } = row;
  return (
    <tr
      ref={measure}
      data-index={index}
      aria-current={isNamed ? 'true' : undefined}
      className={change !== undefined ? 'changed' : origin === undefined ? '' : 'dim'}
    >
      <td className="mono">
        <KeyLink app={app} path={path} />
      </td>
      <td>
        <div className="row">
          <ValueCell needs={needs} row={row} typed={typed} set={set} />
          {row.isAborted === true && <span className="chip warn">{say('abortedMark')}</span>}
          {origin === undefined && <SecretActions path={path} value={value} isSecret={row.isSecret} />}
        </div>
        {violations.length === 0 && <KeyWarningLine warning={warning} />}
        {violations.map((message) => (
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
              path={path}
              set={set}
              remove={remove}
              isThere={value !== undefined}
            />
          )}
        </span>
      </td>
    </tr>
  );
}

function KeyLink({ app, path }: Pick<ValueLineProps, 'app'> & { readonly path: string }): ReactNode {
  const { say } = useTexts();
  if (app === undefined) return path;
  return (
    <Link
      className="link"
      to="/$env/$app/-/instances"
      params={{ env: app.env, app: app.app }}
      search={{ key: path }}
      title={say('explainCompare')}
    >
      {path || say('text')}
    </Link>
  );
}

function ValueCell({
  needs,
  row: { path, value: drafted, change, isSecret, origin },
  typed,
  set,
}: {
  readonly needs: Needs;
  readonly row: ValueRow;
  readonly typed: ConfigValue | undefined;
  readonly set: (value: ConfigValue) => void;
}) {
  const { say } = useTexts();
  const [text, setText] = useState<string>();
  const isByKey = useRef(false);
  const { isLost } = useConnection();
  const roleDenial = useDenial(needs);
  const denial = roleDenial ?? (isLost ? say('offline') : undefined);
  const value = typed ?? drafted;
  const save = (): void => {
    if (text !== undefined && text !== textOf(value)) set(valueOf(text, value));
    setText(undefined);
  };
  const onKey = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' && event.key !== 'Escape') return;
    // Prevents the same Enter from starting another edit.
    event.preventDefault();
    isByKey.current = true;
    if (event.key === 'Enter') save();
    else setText(undefined);
  };
  if (text === undefined) {
    return (
      <button
        type="button"
        className="cell mono"
        aria-label={roleDenial === undefined ? say(actionOf(origin), { path }) : undefined}
        aria-disabled={isSecret || denial !== undefined}
        title={denial}
        data-line
        data-edit
        // After an edit that ended by keyboard, the line keeps the focus.
        autoFocus={isByKey.current}
        onClick={() => {
          isByKey.current = false;
          if (!isSecret && denial === undefined) setText(textOf(value));
        }}
      >
        {isSecret && change?.isSecret !== true ? (
          '••••••••'
        ) : typed !== undefined && !isSecret ? (
          <em>{displayText(typed)}</em>
        ) : change === undefined ? (
          displayText(value)
        ) : (
          <Change change={change} />
        )}
      </button>
    );
  }
  return (
    <input
      className="field mono"
      style={{ width: '100%', height: 22 }}
      aria-label={path}
      autoFocus
      value={text}
      onChange={({ target }) => setText(target.value)}
      onKeyDown={onKey}
      onBlur={save}
    />
  );
}

function actionOf(origin: string | undefined): 'edit' | 'override' {
  return origin === undefined ? 'edit' : 'override';
}

/** A button that restores the value in force, or removes the value. */
function Way({
  needs,
  change,
  path,
  set,
  remove,
  isThere,
}: Pick<ValueRow, 'change' | 'path'> & {
  readonly needs: Needs;
  readonly set: (value: ConfigValue) => void;
  readonly remove: () => void;
  readonly isThere: boolean;
}) {
  const { say } = useTexts();
  const before = change?.before;
  const isRevert = change !== undefined && change.isSecret !== true;
  const act = (): void => {
    if (isRevert && before !== undefined) set(before);
    else remove();
  };
  if (!isThere && before === undefined) return null;
  return (
    <WriteButton
      className="way"
      needs={needs}
      aria-label={say(isRevert ? 'revert' : 'remove', { path })}
      title={say(isRevert ? 'revert' : 'remove', { path })}
      onClick={act}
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
