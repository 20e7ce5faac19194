import { Link, useMatches } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { type AppName } from '../../data/home-queries.js';

const tabs = [
  { name: 'timeline', to: '/$env/$app', routes: /\$app\/?$/ },
  { name: 'config', to: '/$env/$app/-/config', routes: /(config|\$namespace)$/ },
  { name: 'instances', to: '/$env/$app/-/instances', routes: /instances$/ },
  { name: 'coordination', to: '/$env/$app/-/locks', routes: /(locks|elections|jobs|services)$/ },
  { name: 'access', to: '/$env/$app/-/access', routes: /access$/ },
] as const;

/** False for other teams, which can open only the app's public namespaces. */
export function useIsViewer(scope: AppName): boolean {
  return useDenial({ role: 'viewer', scope }) === undefined;
}

export function AppTabs({ env, app }: AppName): ReactElement | null {
  const { say } = useTexts();
  const path = useMatches({ select: (matches) => matches.at(-1)?.fullPath ?? '' });
  if (!useIsViewer({ env, app })) return null;
  return (
    <nav className="tabs page-tabs" aria-label={say('homeTabs', { app })}>
      {tabs.map(({ name, to, routes }) => (
        <Link
          key={name}
          to={to}
          params={{ env, app }}
          search={name === 'coordination' ? { first: true } : {}}
          activeOptions={{ exact: true, includeSearch: false }}
          data-chosen={routes.test(path)}
        >
          {say(name)}
        </Link>
      ))}
    </nav>
  );
}
