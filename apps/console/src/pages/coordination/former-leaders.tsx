import { type ElectionDetail } from '@conclave/center-api';
import { type CSSProperties, type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { SinceTime } from '../../features/coordination/claim-parts.js';

/** The observed leaders as a band over time and as a list. A gap in the band is a time without an observed leader. */
export function FormerLeaders({
  election,
  now,
}: {
  readonly election: ElectionDetail;
  readonly now: number;
}): ReactElement {
  const { say, language } = useTexts();
  const { formerLeaders, claims } = election;
  const current = claims.find(({ isHolder }) => isHolder);
  const start = formerLeaders.at(-1)?.since.at ?? now;
  const end = Math.max(now, start + 1, current?.since.at ?? 0, formerLeaders[0]?.lastSeenAt ?? 0);
  const percent = (ms: number): string => `${(99 * ms) / (end - start)}%`;
  const span = (from: number, to: number): CSSProperties => ({
    left: percent(from - start),
    width: percent(to - from),
  });
  return (
    <div className="body queue-part">
      <h2>{say('formerLeaders')}</h2>
      <p className="small dim">
        {say(formerLeaders.length === 0 ? 'formerLeadersNone' : 'formerLeadersHint')}
      </p>
      {formerLeaders.length > 0 && (
        <div className="leader-band" aria-hidden="true">
          {formerLeaders.map(({ token, value, since, lastSeenAt }) => (
            <i key={token} title={value} style={span(since.at, lastSeenAt)} />
          ))}
          {current !== undefined && (
            <i className="current" title={current.value} style={span(current.since.at, end)} />
          )}
        </div>
      )}
      {formerLeaders.map(({ token, value, since, lastSeenAt }) => (
        <div key={token}>
          <div className="mono cut">{value === '' ? say('claimUnnamed') : value}</div>
          <div className="small dim">
            {say('electionsToken')} {token} · <SinceTime since={since} /> ·{' '}
            {say('formerLeaderSeen', { time: clock(lastSeenAt, language) })}
          </div>
        </div>
      ))}
    </div>
  );
}
