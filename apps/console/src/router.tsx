import {
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent,
  redirect,
} from '@tanstack/react-router';
import { basePath } from './data/base-path.js';
import { accessSearch } from './pages/access/access-search.js';
import { auditSearch } from './features/audit/audit-search.js';
import { catalogueSearch } from './pages/catalogue/catalogue-search.js';
import { namesSearch } from './data/names-search.js';
import { Frame } from './pages/frame/frame.js';
import { Gate } from './pages/frame/gate.js';
import { PageError } from './pages/frame/page-error.js';
import { StartPage } from './pages/first-run/start-page.js';
import { type NamespaceView, namespaceViews } from './pages/home/namespace-views.js';
import { instancesSearch } from './features/instances/instances-search.js';
import { OverviewPage } from './pages/overview/overview-page.js';
import { CallbackPage } from './pages/sign-in/callback-page.js';
import { timelineSearch } from './features/timeline/timeline-search.js';

interface NamespaceSearch {
  readonly view?: NamespaceView;
  readonly filter?: string;
  readonly release?: string;
  /** The path of the line to show. */
  readonly key?: string;
  /** The release or environment to compare with. */
  readonly with?: string;
}

function isView(view: unknown): view is NamespaceView {
  return namespaceViews.some((each) => each === view);
}

const root = createRootRoute();
// Pages of the whole store begin with `-`, because no environment has that name: its first character is a letter or
// a digit. This page needs no login, because a new store has no users yet.
const firstAdministrator = createRoute({
  getParentRoute: () => root,
  path: '/-/first-administrator',
  component: lazyRouteComponent(
    () => import('./pages/access/first-administrator-page.js'),
    'FirstAdministratorPage',
  ),
});
const signInCallback = createRoute({
  getParentRoute: () => root,
  path: '/-/sign-in',
  component: CallbackPage,
});
const gate = createRoute({ getParentRoute: () => root, id: 'gate', component: Gate });
const start = createRoute({ getParentRoute: () => gate, path: '/', component: StartPage });
const cliLogin = createRoute({
  getParentRoute: () => gate,
  path: '/-/cli',
  component: lazyRouteComponent(() => import('./pages/sign-in/cli-page.js'), 'CliPage'),
});
const frame = createRoute({ getParentRoute: () => gate, id: 'frame', component: Frame });
const access = createRoute({
  getParentRoute: () => frame,
  path: '/-/access',
  validateSearch: accessSearch,
  component: lazyRouteComponent(() => import('./pages/access/access-page.js'), 'AccessPage'),
});
const users = createRoute({
  getParentRoute: () => frame,
  path: '/-/users',
  component: lazyRouteComponent(() => import('./pages/users/users-page.js'), 'UsersPage'),
});
const signInSettings = createRoute({
  getParentRoute: () => frame,
  path: '/-/sso',
  component: lazyRouteComponent(() => import('./pages/sign-in/settings-page.js'), 'SignInSettingsPage'),
});
const webhooks = createRoute({
  getParentRoute: () => frame,
  path: '/-/webhooks',
  component: lazyRouteComponent(() => import('./pages/webhooks/webhooks-page.js'), 'WebhooksPage'),
});
const cluster = createRoute({
  getParentRoute: () => frame,
  path: '/-/cluster',
  component: lazyRouteComponent(() => import('./pages/cluster/cluster-page.js'), 'ClusterPage'),
});
const environments = createRoute({
  getParentRoute: () => frame,
  path: '/-/environments',
  component: lazyRouteComponent(() => import('./pages/lifecycle/environments-page.js'), 'EnvironmentsPage'),
});
const deleted = createRoute({
  getParentRoute: () => frame,
  path: '/-/deleted',
  component: lazyRouteComponent(() => import('./pages/lifecycle/deleted-page.js'), 'DeletedPage'),
});
const storeAudit = createRoute({
  getParentRoute: () => frame,
  path: '/-/audit',
  validateSearch: auditSearch,
  component: lazyRouteComponent(() => import('./pages/audit/audit-page.js'), 'AuditPage'),
});
const env = createRoute({ getParentRoute: () => frame, path: '/$env' });
const overview = createRoute({
  getParentRoute: () => env,
  path: '/',
  validateSearch: timelineSearch,
  component: OverviewPage,
});
const catalogue = createRoute({
  getParentRoute: () => env,
  path: '/-/config',
  validateSearch: catalogueSearch,
  component: lazyRouteComponent(() => import('./pages/catalogue/catalogue-page.js'), 'CataloguePage'),
});
const instances = createRoute({
  getParentRoute: () => env,
  path: '/-/instances',
  validateSearch: instancesSearch,
  component: lazyRouteComponent(() => import('./pages/instances/instances-page.js'), 'InstancesPage'),
});
const releases = createRoute({
  getParentRoute: () => env,
  path: '/-/releases',
  validateSearch: timelineSearch,
  component: lazyRouteComponent(() => import('./pages/timeline/releases-page.js'), 'ReleasesPage'),
});
/** For bookmarks of the two lists that the Releases page has replaced. */
function toReleases({ params }: { readonly params: { readonly env: string } }): void {
  redirect({ to: '/$env/-/releases', params, replace: true, throw: true });
}
const rollouts = createRoute({
  getParentRoute: () => env,
  path: '/-/rollouts',
  beforeLoad: toReleases,
});
const rollout = createRoute({
  getParentRoute: () => env,
  path: '/-/rollouts/$id',
  component: lazyRouteComponent(() => import('./pages/rollout/rollout-page.js'), 'RolloutPage'),
});
const approvals = createRoute({
  getParentRoute: () => env,
  path: '/-/approvals',
  beforeLoad: toReleases,
});
const review = createRoute({
  getParentRoute: () => env,
  path: '/-/approvals/$id',
  component: lazyRouteComponent(() => import('./pages/approval/review-page.js'), 'ReviewPage'),
});
const locks = createRoute({
  getParentRoute: () => env,
  path: '/-/locks',
  validateSearch: namesSearch,
  component: lazyRouteComponent(() => import('./pages/coordination/queues-page.js'), 'LocksPage'),
});
const elections = createRoute({
  getParentRoute: () => env,
  path: '/-/elections',
  validateSearch: namesSearch,
  component: lazyRouteComponent(() => import('./pages/coordination/queues-page.js'), 'ElectionsPage'),
});
const jobs = createRoute({
  getParentRoute: () => env,
  path: '/-/jobs',
  validateSearch: namesSearch,
  component: lazyRouteComponent(() => import('./pages/scheduled-jobs/jobs-page.js'), 'JobsPage'),
});
const services = createRoute({
  getParentRoute: () => env,
  path: '/-/services',
  validateSearch: namesSearch,
  component: lazyRouteComponent(() => import('./pages/coordination/services-page.js'), 'ServicesPage'),
});
const audit = createRoute({
  getParentRoute: () => env,
  path: '/-/audit',
  validateSearch: auditSearch,
  component: lazyRouteComponent(() => import('./pages/audit/audit-page.js'), 'AuditPage'),
});
const app = createRoute({
  getParentRoute: () => env,
  path: '/$app',
  component: lazyRouteComponent(() => import('./pages/home/app-home.js'), 'AppHome'),
});
const appTabs = [
  createRoute({
    getParentRoute: () => app,
    path: '/',
    validateSearch: timelineSearch,
    component: lazyRouteComponent(() => import('./pages/timeline/timeline-tab.js'), 'TimelineTab'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/config',
    component: lazyRouteComponent(() => import('./pages/home/namespace-page.js'), 'ConfigTab'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/instances',
    validateSearch: instancesSearch,
    component: lazyRouteComponent(() => import('./pages/home/instances-tab.js'), 'InstancesTab'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/locks',
    validateSearch: namesSearch,
    component: lazyRouteComponent(() => import('./pages/coordination/queues-page.js'), 'LocksPage'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/elections',
    validateSearch: namesSearch,
    component: lazyRouteComponent(() => import('./pages/coordination/queues-page.js'), 'ElectionsPage'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/jobs',
    validateSearch: namesSearch,
    component: lazyRouteComponent(() => import('./pages/scheduled-jobs/jobs-page.js'), 'JobsPage'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/services',
    validateSearch: namesSearch,
    component: lazyRouteComponent(() => import('./pages/coordination/services-page.js'), 'ServicesPage'),
  }),
  createRoute({
    getParentRoute: () => app,
    path: '/-/access',
    component: lazyRouteComponent(() => import('./pages/home/access-tab.js'), 'AccessTab'),
  }),
] as const;
const namespace = createRoute({
  getParentRoute: () => env,
  path: '/$app/$namespace',
  validateSearch: ({
    view,
    filter,
    key,
    release,
    with: other,
  }: Record<string, unknown>): NamespaceSearch => ({
    ...(isView(view) && view !== 'table' ? { view } : {}),
    ...(filter === undefined || filter === '' ? {} : { filter: String(filter as string) }),
    ...(key === undefined ? {} : { key: String(key as string) }),
    ...(release === undefined ? {} : { release: String(release as string) }),
    ...(other === undefined ? {} : { with: String(other as string) }),
  }),
  component: lazyRouteComponent(() => import('./pages/home/namespace-page.js'), 'NamespacePage'),
});
const release = createRoute({
  getParentRoute: () => env,
  path: '/$app/-/release',
  component: lazyRouteComponent(() => import('./pages/release/release-page.js'), 'ReleasePage'),
});
const currentRelease = createRoute({
  getParentRoute: () => env,
  path: '/$app/$namespace/released',
  component: lazyRouteComponent(() => import('./pages/release/released-page.js'), 'CurrentReleasePage'),
});
const released = createRoute({
  getParentRoute: () => env,
  path: '/$app/$namespace/released/$number',
  component: lazyRouteComponent(() => import('./pages/release/released-page.js'), 'ReleasedPage'),
});

export const router = createRouter({
  routeTree: root.addChildren([
    firstAdministrator,
    signInCallback,
    gate.addChildren([
      start,
      cliLogin,
      frame.addChildren([
        access,
        users,
        signInSettings,
        webhooks,
        cluster,
        environments,
        deleted,
        storeAudit,
        env.addChildren([
          overview,
          catalogue,
          instances,
          releases,
          rollouts,
          rollout,
          approvals,
          review,
          locks,
          elections,
          jobs,
          services,
          audit,
          app.addChildren(appTabs),
          release,
          currentRelease,
          released,
          namespace,
        ]),
      ]),
    ]),
  ]),
  basepath: `${basePath}/console`,
  defaultPreload: 'intent',
  defaultErrorComponent: PageError,
});

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router;
  }
}
