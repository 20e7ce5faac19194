import './home.css';
import { type InstancesIssue, type InstanceState, type RejectedLogin } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { shortName } from '../../parts/short-name.js';
import { firstNames } from '../../parts/first-names.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { stateTones } from '../../parts/state-tones.js';
import { type AppName } from '../../data/home-queries.js';

interface InstancesProps extends AppName {
  readonly group: Omit<InstancesIssue, 'kind' | 'state'> & {
    readonly state: InstanceState;
    readonly reasonCount?: number;
  };
  readonly notes: readonly string[];
}

/** It opens the values of the first instance. */
export function InstancesLine({ env, app, group, notes }: InstancesProps): ReactElement {
  const { say, language } = useTexts();
  const { state, count, instances, reasons, reasonCount, missingSince = 0, isAppDown } = group;
  return (
    <Link to="/$env/$app/-/instances" params={{ env, app }} search={{ open: `${app}/${instances[0]}` }}>
      <span className={`dot ${isAppDown ? 'bad' : stateTones[state]}`} />
      <span className="grow problem">
        <span>
          {say(isAppDown ? 'fleetAllMissing' : `fleet_${state}`, { number: count })}
          {state === 'unhealthy' &&
            reasons.length > 0 &&
            say('colon') + firstNames(say, reasons, reasonCount)}
          {state === 'missing' &&
            say('colon') + say('fleetNoReport', { time: clock(missingSince, language) })}
        </span>
        {state !== 'up-to-date' && (
          <span className="small dim">
            {[
              firstNames(
                say,
                instances.map((name) => shortName(name)),
                count,
              ),
              ...notes,
            ].join(' · ')}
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
