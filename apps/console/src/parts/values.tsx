import {
  type ChangedSetting,
  type ChangedValue,
  type KeyTiming,
  lineDiff,
  type SecretChange,
} from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { Fragment, type ReactElement, useMemo } from 'react';
import { useTexts } from '../texts/texts.js';
import { PipelineRun } from './author.js';
import { DiffLines } from './line-diff.js';
import { displayText } from './value-text.js';

/** The CSS class and the sign of each kind in a diff. */
const secretStyles: Readonly<Record<SecretChange, readonly [string, string]>> = {
  added: ['plus', '+'],
  changed: ['plus', '~'],
  removed: ['minus', '-'],
  encrypted: ['plus', '~'],
  decrypted: ['exposed', '!'],
  reencrypted: ['plus', '~'],
};

/** A change that does nothing yet is easily taken for one that works. */
const timingTones: Readonly<Record<KeyTiming, string>> = {
  live: '',
  restart: 'warn',
  unused: 'warn',
  unknown: '',
};

/** Rows stored by earlier versions have no kind, and later versions may add kinds. */
function kindOf({ secretChange = 'changed' }: ChangedValue): SecretChange {
  return secretChange in secretStyles ? secretChange : 'changed';
}

/** A list with secrets is shown item by item. */
function leavesOf(change: ChangedValue): readonly ChangedValue[] {
  const { items = [], by } = change;
  return items.length === 0 ? [change] : items.map((item) => ({ ...item, ...(by && { by }) }));
}

/** Shows a change on one line, as `3 → 5`. */
export function Change({ change }: { readonly change: ChangedValue }): ReactElement[] {
  const { say } = useTexts();
  return leavesOf(change).map((leaf, at) => (
    <Fragment key={leaf.path}>
      {at > 0 && say('comma')}
      {leaf.path !== change.path && <span className="mono">{leaf.path.slice(change.path.length)} </span>}
      <Leaf change={leaf} />
    </Fragment>
  ));
}

function Leaf({ change }: { readonly change: ChangedValue }): ReactElement {
  const { say } = useTexts();
  const { before, after, isSecret } = change;
  if (isSecret === true) {
    const kind = kindOf(change);
    return (
      <span className={kind === 'decrypted' ? 'secret-change exposed' : 'secret-change'}>
        {say(`secretChange_${kind}`)}
      </span>
    );
  }
  return (
    <span className="mono">
      {before !== undefined && <del>{displayText(before)}</del>}
      {before !== undefined && after !== undefined && ' → '}
      {after !== undefined ? (
        <ins>{displayText(after)}</ins>
      ) : (
        <span className="small"> {say('isGone')}</span>
      )}
    </span>
  );
}

export interface DiffProps {
  readonly name: string;
  readonly changes: readonly ChangedValue[];
  readonly settings?: readonly ChangedSetting[] | undefined;
  /** Adds when each key applies. */
  readonly timingOf?: ((path: string) => KeyTiming) | undefined;
}

/** Shows changes over several lines, for review before a release. */
export function Diff({ name, changes, settings = [], timingOf }: DiffProps) {
  const { say } = useTexts();
  return (
    <div className="diff">
      {changes.flatMap(leavesOf).map((change) => (
        <div key={change.path}>
          <DiffTitle
            subject={plainPath(change.path) || say('text')}
            name={name}
            by={change.by}
            timing={timingOf?.(change.path)}
          />
          <ChangeLines change={change} />
        </div>
      ))}
      {settings.map(({ setting, before, after }) => (
        <div key={setting}>
          <DiffTitle subject={say(setting === 'format' ? 'format' : 'extendsTitle')} name={name} />
          {before !== '' && <div className="minus">- {before}</div>}
          {after !== '' && <div className="plus">+ {after}</div>}
        </div>
      ))}
    </div>
  );
}

/** The key comes first and stands out, because reviewers scan for it. */
function DiffTitle({
  subject,
  name,
  by,
  timing,
}: {
  readonly subject: string;
  readonly name: string;
  readonly by?: ChangedValue['by'];
  readonly timing?: KeyTiming | undefined;
}): ReactElement {
  const { say } = useTexts();
  return (
    <div className="key" style={{ overflowWrap: 'anywhere' }}>
      <strong className="mono" style={{ color: 'var(--text)' }}>
        {subject}
      </strong>
      {[name, by?.name].map((detail) => (detail ? ` · ${detail}` : '')).join('')}
      {by && <PipelineRun by={by} />}{' '}
      {timing && <span className={`chip ${timingTones[timing]}`}>{say(`timing_${timing}`)}</span>}
    </div>
  );
}

function ChangeLines({ change }: { readonly change: ChangedValue }) {
  const { say } = useTexts();
  const { before, after, isSecret } = change;
  const lines = useMemo(() => lineDiff({ before, after }), [before, after]);
  if (isSecret === true) {
    const kind = kindOf(change);
    const [style, sign] = secretStyles[kind];
    return (
      <div className={style}>
        {sign} <span className="secret-change">{say(`secretChange_${kind}`)}</span>
      </div>
    );
  }
  if (lines !== undefined) return <DiffLines lines={lines} />;
  return (
    <>
      {before !== undefined && <div className="minus">- {displayText(before)}</div>}
      {after !== undefined && <div className="plus">+ {displayText(after)}</div>}
    </>
  );
}
