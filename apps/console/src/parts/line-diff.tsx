import './line-diff.css';
import { type DiffLine } from '@conclave/center-api';
import { useState } from 'react';
import { useTexts } from '../texts/texts.js';

const styles = { added: ['plus', '+'], removed: ['minus', '-'], unchanged: ['same', ' '] } as const;
const firstLines = 100;
const moreLines = 2_000;

/** The lines of a diff, inside an element of the class `diff`. A long diff is rendered in steps. */
export function DiffLines({ lines }: { readonly lines: readonly DiffLine[] }) {
  const { say } = useTexts();
  const [limit, setLimit] = useState(firstLines);
  return (
    <>
      {lines.slice(0, limit).map((line, at) =>
        line.kind === 'skipped' ? (
          <div key={at} className="skipped">
            ⋯ {say('diffSkipped', { count: line.count })}
          </div>
        ) : (
          <div key={at} className={styles[line.kind][0]}>
            {styles[line.kind][1]} {line.text}
          </div>
        ),
      )}
      {lines.length > limit && (
        <button type="button" className="button quiet" onClick={() => setLimit(limit + moreLines)}>
          {say('diffMore', { lines: lines.length - limit })}
        </button>
      )}
    </>
  );
}
