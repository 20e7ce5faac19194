import { useQuery } from '@tanstack/react-query';
import { useNavigate, useParams, useSearch } from '@tanstack/react-router';
import { read } from '../../data/center.js';
import { useOccasionalStatus } from '../../data/status-queries.js';
import { pages } from '../../features/frame/pages.js';
import { useTexts } from '../../texts/texts.js';
import { useRoutePath } from './route-path.js';

/** The query parameters that name an object or a position in one environment. */
const selections = ['open', 'after', 'page', 'restore'];

/**
 * Selects the environment, and marks those that need attention. The page of the menu and its filters stay the same,
 * and so do the app and the namespace.
 *
 * @param env undefined on pages of the whole store.
 */
export function EnvSelect({ env }: { readonly env: string | undefined }) {
  const { say } = useTexts();
  const navigate = useNavigate();
  const { app, namespace } = useParams({ strict: false });
  const path = useRoutePath();
  const page = pages.find(({ to }) => to === path || to === `/$env${path}`);
  const search = useSearch({ strict: false });
  const { data: envs = [] } = useQuery(read.envs());
  const { data: status } = useOccasionalStatus();
  const markOf = (name: string): string => {
    const count = status?.envs.find((each) => each.env === name)?.issues.length ?? 0;
    // The page shows the selected environment's issues, and more recent ones.
    return count === 0 || name === env ? '' : ` · ${say('statusIssues', { count })}`;
  };
  const go = (next: string): void => {
    const filters = Object.fromEntries(Object.entries(search).filter(([name]) => !selections.includes(name)));
    if (page !== undefined) void navigate({ to: page.to, params: { env: next }, search: filters });
    else if (app === undefined) void navigate({ to: '/$env', params: { env: next } });
    else if (namespace === undefined) void navigate({ to: '/$env/$app', params: { env: next, app } });
    else void navigate({ to: '/$env/$app/$namespace', params: { env: next, app, namespace } });
  };
  return (
    <select
      className="env"
      aria-label={say('environment')}
      value={env ?? ''}
      onChange={(event) => go(event.target.value)}
    >
      {env === undefined && <option value="">{say('wholeStore')}</option>}
      {(env === undefined || envs.some(({ name }) => name === env) ? envs : [...envs, { name: env }]).map(
        ({ name }) => (
          <option key={name} value={name}>
            {name.toUpperCase() + markOf(name)}
          </option>
        ),
      )}
    </select>
  );
}
