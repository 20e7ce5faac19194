import {
  type EmergencyRestore,
  type Instance,
  type InstanceState,
  type RejectedLogin,
  type Rollout,
} from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement, useState } from 'react';
import { groupByState } from '../home/fleet-groups.js';
import { LoginLine, StateLine } from '../home/fleet-lines.js';
import { EmergencyLine } from '../restore/emergency-review.js';
import { RolloutLinks } from '../rollout/rollout-links.js';
import { useTexts } from '../texts/texts.js';

/** The other states are listed by namespace, with the progress of its release. */
const listedStates: readonly InstanceState[] = ['unhealthy', 'missing', 'from-cache'];
const appsPerPage = 10;

/** An issue of one namespace. */
export interface Need {
  readonly app: string;
  readonly namespace: string;
  readonly text: string;
  readonly isBad: boolean;
}

interface Sources {
  readonly needs: readonly Need[];
  readonly instances: readonly Instance[];
  readonly emergencies: readonly EmergencyRestore[];
  readonly logins: readonly RejectedLogin[];
  readonly rollouts: readonly Rollout[];
}

type IssuesByApp = readonly (readonly [app: string, rows: readonly ReactElement[]])[];

/** Apps with unhealthy instances come first. */
export function issuesByApp(
  env: string,
  { instances, emergencies, logins, rollouts, needs }: Sources,
): IssuesByApp {
  const rows = new Map<string, ReactElement[]>();
  for (const group of groupByState(instances, listedStates)) {
    const byApp = new Map<string, Instance[]>();
    for (const instance of group.instances) append(byApp, instance.app, instance);
    for (const [app, own] of byApp)
      append(rows, app, <StateLine key={group.state} state={group.state} instances={own} />);
  }
  for (const each of emergencies) append(rows, each.app, <EmergencyLine key={each.id} emergency={each} />);
  for (const each of logins) append(rows, each.app, <LoginLine key={each.token} {...each} />);
  for (const each of rollouts)
    append(rows, each.documents[0]?.app ?? '', <RolloutLinks key={each.id} rollouts={[each]} />);
  for (const { app, namespace, text, isBad } of needs) {
    const row = (
      <Link key={text} to="/$env/$app/$namespace/released" params={{ env, app, namespace }}>
        <span className={`dot ${isBad ? 'bad' : 'warn'}`} />
        <span className="grow problem">{text}</span>
      </Link>
    );
    append(rows, app, row);
  }
  return [...rows];
}

function append<Item>(lists: Map<string, Item[]>, key: string, item: Item): void {
  const list = lists.get(key) ?? [];
  list.push(item);
  lists.set(key, list);
}

export function AppIssues({
  env,
  issues,
}: {
  readonly env: string;
  readonly issues: IssuesByApp;
}): ReactElement {
  const { say } = useTexts();
  const [shown, setShown] = useState(appsPerPage);
  return (
    <>
      {issues.slice(0, shown).map(([app, rows]) => (
        <Fragment key={app}>
          <Link className="app-group" to="/$env/$app" params={{ env, app }}>
            {app}
          </Link>
          {rows}
        </Fragment>
      ))}
      {issues.length > shown && (
        <div>
          <button type="button" className="button" onClick={() => setShown(2 * shown)}>
            {say('homeMoreApps', { count: issues.length - shown })}
          </button>
        </div>
      )}
    </>
  );
}
