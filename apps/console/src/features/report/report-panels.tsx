import './report.css';
import { type ReactElement, type ReactNode } from 'react';
import { useTexts } from '../../texts/texts.js';

interface Props {
  readonly children: ReactNode;
}

/** The layout of a release and of a rollout: {@link ChangesPanel}, {@link ResultPanel}, {@link EvidencePanel}, and then the details. */
export function Report({ children }: Props): ReactElement {
  return <div className="report">{children}</div>;
}

export function ChangesPanel({ children }: Props): ReactElement {
  const { say } = useTexts();
  return (
    <section className="panel" aria-label={say('whatChanges')}>
      <h2>{say('whatChanges')}</h2>
      <div className="report-changes" tabIndex={0}>
        {children}
      </div>
    </section>
  );
}

interface ResultProps extends Props {
  readonly tone: string;
  readonly sentence: ReactNode;
}

/** The result in one sentence, followed by its consequences and the next step. */
export function ResultPanel({ tone, sentence, children }: ResultProps): ReactElement {
  const { say } = useTexts();
  return (
    <section className={`panel result ${tone}`} aria-label={say('result')}>
      <strong aria-live="polite">{sentence}</strong>
      {children}
    </section>
  );
}

export interface EvidenceRow {
  /** The CSS class of its dot. */
  readonly tone: 'good' | 'warn' | 'bad' | 'wait';
  readonly text: string;
  readonly detail?: string | undefined;
}

/** Its children are the charts. */
export function EvidencePanel({
  rows,
  children,
}: Props & { readonly rows: readonly EvidenceRow[] }): ReactElement {
  const { say } = useTexts();
  return (
    <section className="report" aria-label={say('evidence')}>
      <div className="panel">
        <h2>{say('evidence')}</h2>
        <div className="list">
          {rows.length === 0 && <div className="dim">{say('evidenceNone')}</div>}
          {rows.map(({ tone, text, detail }, at) => (
            <div key={at}>
              <span className={`dot ${tone}`} />
              <span className="grow problem">
                <span>{text}</span>
                {detail && <span className="small dim">{detail}</span>}
              </span>
            </div>
          ))}
        </div>
      </div>
      {children}
    </section>
  );
}
