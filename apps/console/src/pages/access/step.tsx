import { type ReactNode } from 'react';

/** One step of a way, with its number or, once it is done, a tick. */
export function Step({
  number,
  title,
  text,
  isDone = false,
  children,
}: {
  readonly number: number;
  readonly title: string;
  readonly text: string;
  readonly isDone?: boolean;
  readonly children?: ReactNode;
}) {
  return (
    <section className="step" aria-label={title}>
      <div className={`step-sign ${isDone ? 'done' : ''}`} aria-hidden="true">
        {isDone ? '✓' : number}
      </div>
      <div className="grow">
        <h2>{title}</h2>
        <p className="dim">{text}</p>
      </div>
      {children !== undefined && <div className="step-body">{children}</div>}
    </section>
  );
}
