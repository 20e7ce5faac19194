import { type ExplainedValue, type SourcedValue, type ValueSource } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { displayText } from '../../parts/value-text.js';
import { useDenials } from '../../parts/write-button.js';
import { explainEn } from '../../texts/explain.js';
import { type Say, useTexts } from '../../texts/texts.js';
import { isSame } from '../../data/taking.js';

const previewLength = 200;

/** The text for a code of the API. A later center may send one that has no text here. */
export function codeText(
  say: Say,
  group: 'Source' | 'Withheld' | 'Cause' | 'Read' | 'Gap',
  code: string,
  name = '',
): string {
  const key = `explain${group}_${code}`;
  return key in explainEn ? say(key as Parameters<Say>[0], { name }) : code;
}

/** A value, or the reason why it is not shown. */
export function Value({ value, withheld }: SourcedValue): ReactElement {
  const { say } = useTexts();
  const [isExpanded, setIsExpanded] = useState(false);
  if (withheld !== undefined) return <em className="dim">{codeText(say, 'Withheld', withheld)}</em>;
  if (value === undefined) return <em className="dim">{say('explainNotSet')}</em>;
  const text = displayText(value);
  const isCut = !isExpanded && text.length > previewLength;
  return (
    <>
      <span className="mono" style={{ whiteSpace: 'pre-wrap' }}>
        {isCut ? `${text.slice(0, previewLength)}… ` : text}
      </span>
      {isCut && (
        <button type="button" className="chip" onClick={() => setIsExpanded(true)}>
          {say('explainExpand')}
        </button>
      )}
    </>
  );
}

export function Cause({ cause, startupRead }: Pick<ExplainedValue, 'cause' | 'startupRead'>): ReactElement {
  const { say } = useTexts();
  return (
    <>
      {cause && (
        <span className={`chip ${cause === 'rejected' ? 'bad' : 'warn'}`}>
          {codeText(say, 'Cause', cause)}
        </span>
      )}
      {startupRead && (
        <span className={`chip ${startupRead === 'changed' ? 'warn' : ''}`}>
          {codeText(say, 'Read', startupRead)}
        </span>
      )}
    </>
  );
}

interface SourceProps {
  readonly env: string;
  /** The namespace that is being explained. Its own releases need no name. */
  readonly within: { readonly app: string; readonly namespace: string };
  readonly source: ValueSource | undefined;
}

export function Source({ env, within, source }: SourceProps): ReactElement {
  const { say } = useTexts();
  const denialOf = useDenials();
  if (source === undefined) return <>–</>;
  const { kind, name, release } = source;
  const label = codeText(say, 'Source', kind);
  if (kind === 'rollout' && name !== undefined)
    return (
      <Link className="source-link" to="/$env/-/rollouts/$id" params={{ env, id: name }}>
        {label}
      </Link>
    );
  if (release === undefined || kind === 'trial')
    return (
      <>
        {label} {kind !== 'trial' && <span className="mono">{name}</span>}
      </>
    );
  const { app, namespace } = release;
  const text = (
    <>
      {' '}
      {!isSame(release, within) && `${app} / ${namespace}${say('comma')}`}
      {say('release', { number: release.release })}
    </>
  );
  // Other teams can open only the current release of a public namespace.
  const isLinked = denialOf({ role: 'viewer', scope: { env, app, namespace } }) === undefined;
  return (
    <>
      {kind !== 'release' && kind !== 'base' && label + say('comma')}
      {isLinked ? (
        <Link
          className="source-link"
          to="/$env/$app/$namespace"
          params={{ env, app, namespace }}
          search={{ view: 'history', release: release.release }}
        >
          {text}
        </Link>
      ) : (
        text
      )}
      {name !== undefined && say('comma') + say('explainGrayRule', { name })}
    </>
  );
}
