import {
  type ComparedEnvironment,
  type ComparedValue,
  type Comparison,
  lineDiff,
} from '@conclave/center-api';
import { secretMask } from '@conclave/config-model';
import { useParams } from '@tanstack/react-router';
import { useMemo } from 'react';
import { DiffLines } from '../../parts/line-diff.js';
import { displayText } from '../../parts/value-text.js';
import { useDenial } from '../../parts/write-button.js';
import { pathText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';

/** A value, or the list of extended namespaces. The id tells that list from a value named `extends`. */
export interface Row extends ComparedValue {
  readonly id: string;
}

export const extendsId = 'extends';

export function rowsOf({ values, extends: bases }: Comparison): readonly Row[] {
  return [
    ...(bases === null ? [] : [{ ...bases, path: '', id: extendsId }]),
    ...values.map((value) => ({ ...value, id: `value:${value.path}` })),
  ];
}

export function isPromotable(row: Row): boolean {
  return row.targetDraft !== 'promoted' && !isHeldSecret(row);
}

/** A promotion neither deletes a secret nor replaces it with cleartext. */
function isHeldSecret({ isSecret, isMovable }: Row): boolean {
  return isSecret === true && isMovable !== true;
}

interface Selection {
  readonly comparison: Comparison;
  readonly selected: ReadonlySet<string>;
  readonly select: (rows: readonly Row[], isSelected: boolean) => void;
  readonly isReadOnly: boolean;
}

export function DifferenceTable({ rows, ...selection }: Selection & { readonly rows: readonly Row[] }) {
  const { say } = useTexts();
  const { comparison, selected, select, isReadOnly } = selection;
  const safe = rows.filter(
    (row) => row.targetDraft === 'unchanged' && row.after !== undefined && row.after !== secretMask,
  );
  const heading = ({ env, release }: ComparedEnvironment): string =>
    `${env} · ${release === null ? say('compareUnreleased') : say('release', { number: release })}`;
  return (
    <div className="sheet scroller comparison" tabIndex={-1}>
      <table>
        <thead>
          <tr>
            <th style={{ width: 40 }}>
              <input
                type="checkbox"
                aria-label={say('tickAll')}
                title={say('tickAll')}
                disabled={isReadOnly || safe.length === 0}
                checked={safe.length > 0 && safe.every(({ id }) => selected.has(id))}
                onChange={({ target }) => select(target.checked ? safe : rows, target.checked)}
              />
            </th>
            <th style={{ width: '30%' }}>{say('key')}</th>
            <th>{heading(comparison.source)}</th>
            <th>{heading(comparison.target)}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <DifferenceRow key={row.id} row={row} {...selection} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function DifferenceRow({ row, comparison, selected, select, isReadOnly }: Selection & { readonly row: Row }) {
  const { say } = useTexts();
  const lines = useMemo(() => (row.id === extendsId ? undefined : lineDiff(row)), [row]);
  const { env, app, namespace } = useParams({ strict: false });
  const denial = useDenial(row.isSecret ? { role: 'revealer', scope: { env, app, namespace } } : undefined);
  const name = row.id === extendsId ? say('extendsTitle') : pathText(row.path) || say('compareText');
  return (
    <tr>
      <td>
        <input
          type="checkbox"
          aria-label={name}
          disabled={isReadOnly || !isPromotable(row) || denial !== undefined}
          title={denial ?? (row.isMovable ? say('secretPromoted') : undefined)}
          checked={isPromotable(row) && selected.has(row.id)}
          onChange={({ target }) => select([row], target.checked)}
        />
      </td>
      <td>
        <span className={row.path === '' ? undefined : 'mono'}>{name}</span>
        <Marks row={row} comparison={comparison} />
      </td>
      {lines === undefined ? (
        <>
          <td className="mono">{shown(row, 'source')}</td>
          <td className="mono">{shown(row, 'target')}</td>
        </>
      ) : (
        <td colSpan={2}>
          <div className="diff">
            <div className="key">
              + {comparison.source.env} · - {comparison.target.env}
            </div>
            <DiffLines lines={lines} />
          </div>
        </td>
      )}
    </tr>
  );
}

function Marks({ row, comparison }: { readonly row: Row; readonly comparison: Comparison }) {
  const { say } = useTexts();
  const { env } = comparison.target;
  return (
    <div className="marks">
      {row.isDraftedInSource && (
        <span className="chip">{say('markSourceDraft', { env: comparison.source.env })}</span>
      )}
      {row.targetDraft === 'promoted' && <span className="chip good">{say('markPromoted', { env })}</span>}
      {row.targetDraft === 'conflict' && <span className="chip warn">{say('markConflict', { env })}</span>}
      {isHeldSecret(row) && <span className="chip">{say('markHeldSecret', { env })}</span>}
      {isPromotable(row) && row.after === undefined && !row.isSecret && (
        <span className="chip bad">{say('markDeletes')}</span>
      )}
    </div>
  );
}

function shown({ id, isSecret, onlyIn, before, after }: Row, side: 'source' | 'target') {
  if (isSecret && (onlyIn ?? side) === side) return '••••••••';
  const value = side === 'source' ? after : before;
  const text = id === extendsId && Array.isArray(value) ? value.join(', ') || undefined : value;
  if (text === undefined) return <span className="faint">–</span>;
  if (text === secretMask) return secretMask;
  return displayText(text);
}
