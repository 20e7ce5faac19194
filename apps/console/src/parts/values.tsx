import { type ChangedSetting, type ChangedValue, lineDiff } from '@conclave/center-api';
import { type ConfigValue, typedValue } from '@conclave/config-model';
import { useMemo } from 'react';
import { useTexts } from '../texts/texts.js';
import { DiffLines } from './line-diff.js';

/** Formats a value for an input field: text without quotes, everything else as JSON. */
export function textOf(value: ConfigValue | undefined): string {
  if (value === undefined) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/**
 * Converts the input into a value of the same type as before. So text stays text, even if it looks like a
 * number.
 */
export function valueOf(text: string, before: ConfigValue | undefined): ConfigValue {
  return typeof before === 'string' ? text : typedValue(text);
}

/** Shows a change as `3 → 5`. */
export function Change({ change: { before, after, isSecret } }: { readonly change: ChangedValue }) {
  const { say } = useTexts();
  if (isSecret === true) return <span className="mono">••••••••</span>;
  return (
    <span className="mono">
      {before !== undefined && <del>{textOf(before) || '""'}</del>}
      {before !== undefined && after !== undefined && ' → '}
      {after !== undefined ? (
        <ins>{textOf(after) || '""'}</ins>
      ) : (
        <span className="small"> {say('isGone')}</span>
      )}
    </span>
  );
}

/** Shows changes over several lines, for review before a release. */
export function Diff({
  name,
  changes,
  settings = [],
}: {
  readonly name: string;
  readonly changes: readonly ChangedValue[];
  readonly settings?: readonly ChangedSetting[] | undefined;
}) {
  const { say } = useTexts();
  const title = (...parts: readonly (string | undefined)[]): string =>
    [name, ...parts].filter((part) => part !== undefined && part !== '').join(' · ');
  return (
    <div className="diff">
      {changes.map((change) => (
        <div key={change.path}>
          <div className="key">{title(change.path, change.by?.name)}</div>
          <ChangeLines change={change} />
        </div>
      ))}
      {settings.map(({ setting, before, after }) => (
        <div key={setting}>
          <div className="key">{title(say(setting === 'format' ? 'format' : 'extendsTitle'))}</div>
          {before !== '' && <div className="minus">- {before}</div>}
          {after !== '' && <div className="plus">+ {after}</div>}
        </div>
      ))}
    </div>
  );
}

function ChangeLines({ change: { before, after, isSecret } }: { readonly change: ChangedValue }) {
  const { say } = useTexts();
  const lines = useMemo(() => lineDiff({ before, after }), [before, after]);
  if (isSecret === true) return <div className="plus">~ {say('secret')}</div>;
  if (lines !== undefined) return <DiffLines lines={lines} />;
  return (
    <>
      {before !== undefined && <div className="minus">- {textOf(before)}</div>}
      {after !== undefined && <div className="plus">+ {textOf(after)}</div>}
    </>
  );
}
