import './home.css';
import { type RejectedLogin } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { keyOf } from '../instances/instances-search.js';
import { type Say, useTexts } from '../texts/texts.js';
import { clock } from '../texts/time.js';
import { type StateGroup, stateTones } from './fleet-groups.js';

const namedMax = 3;

/** Formats `a, b, c, and 9 more`. */
export function firstNames(say: Say, names: readonly string[], total = names.length): string {
  const shown = names.slice(0, namedMax);
  const more = total > shown.length && say('andMore', { count: total - shown.length });
  return [shown.join(say('listSeparator')), more].filter(Boolean).join(say('comma'));
}

/** A row for one app's instances in one state. It opens the values of the first one. */
export function StateLine({ state, instances }: StateGroup): ReactElement {
  const { say, language } = useTexts();
  const first = instances[0]!;
  const reasons = [...new Set(instances.flatMap(({ health }) => health?.reason ?? []))];
  const since = Math.max(...instances.map(({ missingSince = 0 }) => missingSince));
  return (
    <Link
      to="/$env/$app/-/instances"
      params={{ env: first.env, app: first.app }}
      search={{ open: keyOf(first) }}
    >
      <span className={`dot ${stateTones[state]}`} />
      <span className="grow problem">
        <span>
          {say(`fleet_${state}`, { number: instances.length })}
          {state === 'unhealthy' && reasons.length > 0 && say('colon') + firstNames(say, reasons)}
          {state === 'missing' && say('colon') + say('fleetNoReport', { time: clock(since, language) })}
        </span>
        {state !== 'up-to-date' && (
          <span className="small dim">
            {firstNames(
              say,
              instances.map(({ instance }) => instance),
            )}
          </span>
        )}
      </span>
    </Link>
  );
}

/** The content of a row. */
export function LoginText({ token, count, lastAt, addresses }: RejectedLogin): ReactElement {
  const { say, language } = useTexts();
  return (
    <>
      <span className="dot warn" />
      <span className="grow problem">
        <span>{say('loginsRejected', { count, token })}</span>
        <span className="small dim">
          {[say('loginsLast', { time: clock(lastAt, language) }), ...addresses].join(' · ')}
        </span>
      </span>
    </>
  );
}

export function LoginLine(login: RejectedLogin): ReactElement {
  return (
    <Link to="/$env/$app/-/access" params={{ env: login.env, app: login.app }}>
      <LoginText {...login} />
    </Link>
  );
}
