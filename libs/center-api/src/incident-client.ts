import { type InstanceExplanation, type KeyExplanation } from './explain.js';
import { type RejectedLogins } from './fleet.js';
import {
  type InstancePage,
  type InstancePageQuery,
  type ReadersQuery,
  type ReaderSummary,
} from './instance-page.js';
import { type Int64, type NamespaceName } from './namespace.js';
import { type CreateRestore, type RestoreOutcome, type RestoreOverride } from './restore.js';
import { type Status } from './status.js';
import { type PastConfig, type Timeline, type TimelineQuery, type TimelineRelease } from './timeline.js';

interface Requests {
  get<T>(path: string, query?: Readonly<Record<string, string | number | undefined>>): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

type AppName = Pick<NamespaceName, 'env' | 'app'>;

/** Timelines, explanations of the values that instances run, and restores to an earlier time. */
export class IncidentClient {
  constructor(private readonly requests: Requests) {}

  /** What needs attention. @param env default: all environments that you can view. */
  status(env?: string): Promise<Status> {
    return this.requests.get('/status', { env });
  }

  timeline(app: AppName, query: TimelineQuery = {}): Promise<Timeline> {
    return this.requests.get(`${pathOf(app)}/timeline`, { ...query });
  }

  /** The timeline of all apps that you can view. */
  envTimeline(env: string, query: TimelineQuery = {}): Promise<Timeline> {
    return this.requests.get(`/envs/${encodeURIComponent(env)}/timeline`, { ...query });
  }

  /** The latest releases of other teams that changed your apps' values. `activity` does not list these. */
  inheritedChanges(env: string): Promise<readonly TimelineRelease[]> {
    return this.requests.get('/inherited-changes', { env });
  }

  /** @param when a time in milliseconds since the Unix epoch, or a release number. */
  past(
    name: NamespaceName,
    when: { readonly at: number } | { readonly release: Int64 },
  ): Promise<PastConfig> {
    return this.requests.get(`${pathOf(name)}/namespaces/${encodeURIComponent(name.namespace)}/past`, when);
  }

  /** One page of the running and missing instances. Filters, order and numbers cover all pages. */
  instancePage(query: InstancePageQuery): Promise<InstancePage> {
    return this.requests.get('/instances/page', { ...query });
  }

  /** The instances that use namespaces, grouped by what they report. */
  readers(query: ReadersQuery): Promise<ReaderSummary> {
    return this.requests.get('/instances/readers', { ...query });
  }

  explainInstance(app: AppName, instance: string): Promise<InstanceExplanation> {
    return this.requests.get(`${pathOf(app)}/explain/instance`, { instance });
  }

  explainKey(app: AppName, path: string): Promise<KeyExplanation> {
    return this.requests.get(`${pathOf(app)}/explain/key`, { path });
  }

  /** @param app default: all apps that you can view. */
  rejectedLogins(env: string, app?: string): Promise<RejectedLogins> {
    return this.requests.get('/rejected-logins', { env, app });
  }

  restore(restore: CreateRestore): Promise<RestoreOutcome> {
    return this.requests.send('POST', '/restores', restore);
  }

  /** The overrides from restores that the app's current releases still have. */
  overrides(app: AppName): Promise<readonly RestoreOverride[]> {
    return this.requests.get(`${pathOf(app)}/overrides`);
  }
}

function pathOf({ env, app }: AppName): string {
  return `/envs/${encodeURIComponent(env)}/apps/${encodeURIComponent(app)}`;
}
