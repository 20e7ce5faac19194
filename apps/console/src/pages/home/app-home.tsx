import '../../features/home/home.css';
import { Link, Outlet } from '@tanstack/react-router';
import { Fragment, lazy, type ReactElement, Suspense } from 'react';
import { StatusErrors } from '../../features/overview/status-errors.js';
import { RestoreButton } from '../../features/restore/restore-button.js';
import { useTexts } from '../../texts/texts.js';
import { AppTabs, useIsViewer } from './app-tabs.js';
import { stateTones } from '../../parts/state-tones.js';
import { type AppName, useAppName, useFleet } from '../../data/home-queries.js';

const ConfigTab = lazy(async () => ({ default: (await import('./namespace-page.js')).ConfigTab }));

/** The title and tabs around the pages of one app. */
export function AppHome(): ReactElement {
  const { say } = useTexts();
  const name = useAppName();
  if (!useIsViewer(name))
    return (
      <Suspense>
        <h1 className="app-title">{name.app}</h1>
        <ConfigTab />
      </Suspense>
    );
  return (
    <Fragment key={`${name.env}/${name.app}`}>
      <div className="title app-title">
        <div className="grow">
          <h1>{name.app}</h1>
          <FleetChips {...name} />
        </div>
        <Link className="button" to="/$env/$app/-/access" params={name}>
          {say('homeConnect')}
        </Link>
        <RestoreButton {...name} />
      </div>
      <StatusErrors env={name.env} concerns={({ kind, app }) => kind === 'release' && app === name.app} />
      <AppTabs {...name} />
      <Outlet />
    </Fragment>
  );
}

function FleetChips({ env, app }: AppName): ReactElement {
  const { say } = useTexts();
  const { data, isError } = useFleet(env, app);
  if (isError) return <p>{say('notKnown')}</p>;
  return (
    <p className="row">
      {data?.total === 0 && <span className="chip">{say('noInstances')}</span>}
      {data?.states.map(({ state, count }) => (
        <span
          key={state}
          className={`chip ${state === 'missing' && count === data.counts.all ? 'bad' : stateTones[state]}`}
        >
          {say(`fleet_${state}`, { number: count })}
        </span>
      ))}
    </p>
  );
}
