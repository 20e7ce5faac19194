import './audit.css';
import { type ReactNode } from 'react';
import { useUrlText } from '../../parts/use-url-text.js';
import { useTexts } from '../../texts/texts.js';
import { localMinute } from '../../texts/time.js';
import { minuteOf } from './audit-search.js';

const hourMs = 3_600_000;
const periods = [
  ['lastHour', hourMs],
  ['lastDay', 24 * hourMs],
  ['lastWeek', 7 * 24 * hourMs],
] as const;

interface Range {
  readonly since?: string | undefined;
  readonly until?: string | undefined;
}

/** The user first chooses a period, and can then move its ends. */
export function TimeRange({
  search,
  go,
}: {
  readonly search: Range;
  readonly go: (change: Range) => void;
}): ReactNode {
  const { say } = useTexts();
  if (search.since === undefined && search.until === undefined) {
    const choose = (length: number): void => go({ since: minuteOf(Date.now() - length) });
    return (
      <label>
        <span>{say('auditTime')}</span>
        <select className="field" value="" onChange={({ target }) => choose(Number(target.value))}>
          <option value="">{say('auditAnyTime')}</option>
          {periods.map(([text, length]) => (
            <option key={text} value={length}>
              {say(text)}
            </option>
          ))}
          <option value={2 * hourMs}>{say('timelineCustomRange')}</option>
        </select>
      </label>
    );
  }
  return (['since', 'until'] as const).map((end) => (
    <TimeField
      key={end}
      label={say(end === 'since' ? 'auditSince' : 'auditUntil')}
      time={search[end]}
      set={(time) => go({ [end]: time })}
    />
  ));
}

function TimeField({
  label,
  time,
  set,
}: {
  readonly label: string;
  readonly time: string | undefined;
  readonly set: (time: string | undefined) => void;
}): ReactNode {
  const field = useUrlText(time === undefined ? '' : localMinute(Date.parse(time)), (text) =>
    set(text === '' ? undefined : minuteOf(Date.parse(text))),
  );
  return (
    <label className="time">
      <span>{label}</span>
      <input type="datetime-local" className="field" {...field} />
    </label>
  );
}
