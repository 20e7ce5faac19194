import './home.css';
import { type InstancesIssue, type RejectedLogin } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { shortName } from '../instances/short-name.js';
import { type Say, useTexts } from '../texts/texts.js';
import { clock } from '../texts/time.js';
import { type StateGroup, stateTones } from './fleet-groups.js';
import { type AppName } from './home-queries.js';

const namedMax = 3;

/** Formats `a, b, c, and 9 more`. */
export function firstNames(say: Say, names: readonly string[], total = names.length): string {
  const shown = names.slice(0, namedMax);
  const more = total > shown.length && say('andMore', { count: total - shown.length });
  return [shown.join(say('listSeparator')), more].filter(Boolean).join(say('comma'));
}

/** A row for one app's instances in one state. */
export function StateLine({ state, instances }: StateGroup): ReactElement {
  const { env, app } = instances[0]!;
  const group = {
    state,
    count: instances.length,
    instances: instances.map(({ instance }) => instance),
    reasons: [...new Set(instances.flatMap(({ health }) => health?.reason ?? []))],
    missingSince: Math.max(...instances.map(({ missingSince = 0 }) => missingSince)),
  };
  return <InstancesLine env={env} app={app} group={group} notes={[]} />;
}

interface InstancesProps extends AppName {
  readonly group: Omit<InstancesIssue, 'kind' | 'state'> & Pick<StateGroup, 'state'>;
  readonly notes: readonly string[];
}

/** It opens the values of the first instance. */
export function InstancesLine({ env, app, group, notes }: InstancesProps): ReactElement {
  const { say, language } = useTexts();
  const { state, count, instances, reasons, missingSince = 0 } = group;
  return (
    <Link to="/$env/$app/-/instances" params={{ env, app }} search={{ open: `${app}/${instances[0]}` }}>
      <span className={`dot ${stateTones[state]}`} />
      <span className="grow problem">
        <span>
          {say(`fleet_${state}`, { number: count })}
          {state === 'unhealthy' && reasons.length > 0 && say('colon') + firstNames(say, reasons)}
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
