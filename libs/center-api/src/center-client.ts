import { type Actor } from '@conclave/config-model';
import { type Login, type Session } from './access.js';
import { type ActivityEntry } from './activity.js';
import { ApprovalClient } from './approval-client.js';
import { type AuditPage, type AuditQuery } from './audit.js';
import {
  type App,
  type CenterInfo,
  type ChangeNamespace,
  type CreateApp,
  type CreateEnv,
  type CreateNamespace,
  type Env,
  type NamespaceSummary,
} from './catalogue.js';
import { type ClusterMetrics, type ClusterStatus } from './cluster.js';
import { CoordinationClient } from './coordination.js';
import { ScheduledJobClient } from './scheduled-jobs.js';
import { type DeclaredKeys } from './declared.js';
import { IncidentClient } from './incident-client.js';
import { type Instance, type Progress } from './instance.js';
import { LifecycleClient } from './lifecycle-client.js';
import {
  type DraftDocument,
  type EditDraft,
  type Int64,
  type NamespaceName,
  type NamespaceState,
  type SaveDraft,
} from './namespace.js';
import {
  type CreateRelease,
  type CreateRollback,
  type ReleaseDetail,
  type ReleaseOutcome,
  type ReleaseSummary,
} from './release.js';
import { type RequestOutcome } from './request-outcome.js';
import { type ResolveOptions } from './resolve-options.js';
import { RolloutClient } from './rollout-client.js';
import { type SearchQuery, type SearchResult } from './search.js';
import { SecretsClient } from './secrets-client.js';
import {
  type AppRights,
  type AppToken,
  type CreateAdministrator,
  type CreateAppToken,
  type EnableAuthentication,
  type NewAppToken,
  type Securing,
} from './securing.js';
import { type EffectiveConfig, type LinkDecision, type PrivateLink } from './sharing.js';
import { SessionsClient, SignInClient } from './sign-in.js';
import { Transport } from './transport.js';
import { type CreateTrial, type Trial } from './trial.js';
import { UsersClient } from './users.js';
import { type EnvPolicy, type Verdict, type VerdictResponse } from './verdict.js';
import { WebhookClient } from './webhook.js';
import { isResolvable, outcomeRequest, WriteResolver } from './write-resolver.js';

export interface CenterClientOptions {
  /**
   * The URL of the config center, such as `http://127.0.0.1:2379`. In a browser, an empty string means the page's
   * origin.
   */
  readonly url: string;
  /** The author of changes. Without one the client can only read. */
  readonly author?: Pick<Actor, 'kind' | 'name'>;
  /** The credentials of a store user. The console uses a session cookie instead. */
  readonly user?: { readonly name: string; readonly password: string };
  /** The token of a CLI or pipeline session. `user` takes precedence. */
  readonly session?: string;
  /** The function that sends requests; default: the global `fetch`. */
  readonly fetch?: typeof fetch;
  /**
   * Gives each write an ID, and finds out its outcome if the response is lost or takes more than 45 s. Without this
   * option, a lost response rejects with `unknown-outcome` at once. A custom `fetch` must support `signal`.
   */
  readonly resolveLostResponses?: boolean | ResolveOptions;
}

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/**
 * A client for the HTTP API of the config center, with one method per operation. Every rejection is a
 * {@link CenterError}.
 *
 * @example
 * ```ts
 * import { CenterClient } from '@conclave/client/admin';
 *
 * const center = new CenterClient({ url: 'http://127.0.0.1:2379', author: { kind: 'program', name: 'pipeline' } });
 *
 * await center.editDraft({ env: 'dev', app: 'shop', namespace: 'billing' }, { set: { 'retry.max': 6 } });
 * const { documents } = await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] });
 * console.log('published release', documents[0]?.release);
 * ```
 */
export class CenterClient {
  /** Changes, clones, deletes and restores environments, apps and namespaces. */
  readonly lifecycle = new LifecycleClient({
    get: (path) => this.get(path),
    send: (...call) => this.send(...call),
  });
  /** Users, roles and passwords. */
  readonly users = new UsersClient({ get: this.get.bind(this), send: this.send.bind(this) });
  /** Single sign-on, pipeline rules and account links. */
  readonly signIn = new SignInClient({ get: this.get.bind(this), send: this.send.bind(this) });
  /** Sessions of people, the CLI and pipelines. */
  readonly sessions = new SessionsClient({ get: this.get.bind(this), send: this.send.bind(this) });
  /** Locks, elections and services. */
  readonly coordination = new CoordinationClient({ get: this.get.bind(this), send: this.send.bind(this) });
  /** The scheduled jobs of applications. */
  readonly scheduledJobs = new ScheduledJobClient({ get: this.get.bind(this), send: this.send.bind(this) });

  /** Protected environments and approval requests. */
  readonly approvals = new ApprovalClient({ get: this.get.bind(this), send: this.send.bind(this) });

  /** Timelines, explanations of values, and restores to a time. */
  readonly incidents = new IncidentClient({ get: this.get.bind(this), send: this.send.bind(this) });

  /** Gray releases and staged rollouts. */
  readonly rollouts = new RolloutClient({
    get: (path) => this.get(path),
    send: (...call) => this.send(...call),
  });

  /** Encrypted values and their keys. */
  readonly secrets = new SecretsClient({
    get: (path) => this.get(path),
    send: (...call) => this.send(...call),
  });

  /** Webhooks and their delivery state. */
  readonly webhooks = new WebhookClient({ get: this.get.bind(this), send: this.send.bind(this) });

  /** The name in the option `author`. With authentication enabled, changes are recorded under the username instead. */
  readonly authorName: string | undefined;

  private readonly transport: Transport;
  private readonly resolver: WriteResolver | undefined;

  static {
    // Keeps the credentials out of `console.log` and of JSON logs.
    Object.defineProperties(this.prototype, {
      toJSON: { value: () => ({}), writable: true },
      [Symbol.for('nodejs.util.inspect.custom')]: { value: () => 'CenterClient {}', writable: true },
    });
  }

  constructor(options: CenterClientOptions) {
    const { resolveLostResponses: resolve = false } = options;
    this.authorName = options.author?.name;
    this.transport = new Transport(options);
    this.resolver =
      resolve === false
        ? undefined
        : new WriteResolver(
            this.transport,
            (signal) => abortable(options, signal),
            resolve === true ? {} : resolve,
          );
  }

  /** Returns whether authentication is required, and the current user. */
  session(): Promise<Session> {
    return this.get('/session');
  }
  /** Logs a user in. The browser stores the session cookie. */
  logIn(login: Login): Promise<Session> {
    return this.send('POST', '/session', login);
  }
  async logOut(): Promise<void> {
    await this.send('DELETE', '/session', {});
  }

  info(): Promise<CenterInfo> {
    return this.get('/info');
  }

  envs(): Promise<readonly Env[]> {
    return this.get('/envs');
  }
  createEnv(env: CreateEnv): Promise<Env> {
    return this.send('POST', '/envs', env);
  }

  apps(): Promise<readonly App[]> {
    return this.get('/apps');
  }
  createApp(app: CreateApp): Promise<App> {
    return this.send('POST', '/apps', app);
  }

  /** The namespaces of one app or of all, with their state in an environment. */
  namespaces(env: string, app?: string): Promise<readonly NamespaceSummary[]> {
    return this.get('/namespaces', { env, app });
  }
  createNamespace(app: string, namespace: CreateNamespace): Promise<NamespaceSummary> {
    return this.send('POST', `/apps/${segment(app)}/namespaces`, namespace);
  }

  /** Changes the description of a namespace, and whether other apps may extend it. */
  changeNamespace(app: string, namespace: string, change: ChangeNamespace): Promise<NamespaceSummary> {
    return this.send('PATCH', `/apps/${segment(app)}/namespaces/${segment(namespace)}`, change);
  }

  /** @param known an earlier response for this namespace. Its current document is only transferred again if it has changed. */
  async namespace(name: NamespaceName, known?: NamespaceState): Promise<NamespaceState> {
    // Another team's view of a public namespace lacks the authors.
    const seen = known?.isReadOnly === true ? undefined : known?.current;
    const state = await this.get<NamespaceState>(pathOf(name), { seenCurrent: seen?.revision });
    if (!seen || state.current?.isAbridged !== true) return state;
    const { isAbridged: _, ...current } = state.current;
    return { ...state, current: { ...current, content: seen.content, lastChanges: seen.lastChanges } };
  }
  /** The current release or the draft, with the values that it inherits. */
  effective(name: NamespaceName, of: 'current' | 'draft' = 'current'): Promise<EffectiveConfig> {
    return this.get(`${pathOf(name)}/effective`, { of });
  }
  /** The keys that config classes read from a namespace. */
  declaredKeys(name: NamespaceName): Promise<DeclaredKeys> {
    return this.get(`${pathOf(name)}/declared`);
  }
  privateLinks(env: string): Promise<readonly PrivateLink[]> {
    return this.get('/private-links', { env });
  }
  /** Approves or rejects an app's links to a private namespace. */
  decideLink(base: NamespaceName, app: string, decision: LinkDecision): Promise<PrivateLink> {
    return this.send('PUT', `${pathOf(base)}/links/${segment(app)}`, { decision });
  }
  saveDraft(name: NamespaceName, draft: SaveDraft): Promise<DraftDocument> {
    return this.send('PUT', `${pathOf(name)}/draft`, draft);
  }
  /** Changes individual values in the draft, and creates the draft if there is none. */
  editDraft(name: NamespaceName, edit: EditDraft): Promise<DraftDocument> {
    return this.send('PATCH', `${pathOf(name)}/draft`, edit);
  }
  /** @param seen the revision of the draft that the user has read. */
  async discardDraft(name: NamespaceName, seen: Int64): Promise<void> {
    await this.send('DELETE', `${pathOf(name)}/draft`, { seen });
  }

  release(release: CreateRelease): Promise<ReleaseOutcome> {
    return this.send('POST', '/releases', release);
  }
  rollback(rollback: CreateRollback): Promise<ReleaseOutcome> {
    return this.send('POST', '/rollbacks', rollback);
  }

  /**
   * Returns whether a release has worked. Undefined for a release without a verdict, such as a rollout's promotion.
   *
   * @param release default: the current release, or the release that it rolled back automatically.
   */
  async verdict(name: NamespaceName, release?: Int64): Promise<Verdict | undefined> {
    return (await this.get<VerdictResponse>(`${pathOf(name)}/verdict`, { release })).verdict;
  }
  envPolicy(env: string): Promise<EnvPolicy> {
    return this.get(`/envs/${segment(env)}/policy`);
  }
  changeEnvPolicy(env: string, change: Partial<EnvPolicy>): Promise<EnvPolicy> {
    return this.send('PATCH', `/envs/${segment(env)}/policy`, change);
  }

  /**
   * The releases of a namespace, newest first. `before` selects releases with smaller numbers, `changed` those that
   * changed a path which contains this string.
   */
  releases(
    name: NamespaceName,
    page: { readonly before?: Int64; readonly limit?: number; readonly changed?: string } = {},
  ): Promise<readonly ReleaseSummary[]> {
    return this.get(`${pathOf(name)}/releases`, page);
  }
  /** @param against the release to compare with; default: the previous one. */
  releaseDetail(name: NamespaceName, release: Int64, against?: Int64): Promise<ReleaseDetail> {
    return this.get(`${pathOf(name)}/releases/${segment(release)}`, { against });
  }

  /**
   * Lists the running instances of one app, or of all apps. `missing` adds those that disappeared without a clean
   * shutdown, and `problems` omits those that are up to date and have not failed as a leader.
   */
  instances(
    env: string,
    app?: string,
    options: { readonly missing?: true; readonly problems?: true } = {},
  ): Promise<readonly Instance[]> {
    return this.get('/instances', { env, app, ...options });
  }
  progress(name: NamespaceName): Promise<Progress> {
    return this.get(`${pathOf(name)}/progress`);
  }
  /** The progress of every namespace with a current release: for all apps, for one, or for these `app/namespace` names. */
  allProgress(env: string, only?: string | readonly string[]): Promise<readonly Progress[]> {
    return this.get(
      '/progress',
      typeof only === 'object' ? { env, namespaces: only.join() } : { env, app: only },
    );
  }

  /** The trials that run in an environment now. */
  trials(env: string): Promise<readonly Trial[]> {
    return this.get('/trials', { env });
  }
  /** Tries drafts on one instance, for ten minutes at most. */
  tryOn(trial: CreateTrial): Promise<Trial> {
    return this.send('POST', '/trials', trial);
  }
  /** Cancels a trial, so that the instance returns to the current releases. */
  async takeBack({ env, id }: Pick<Trial, 'env' | 'id'>): Promise<void> {
    await this.send('DELETE', `/envs/${segment(env)}/trials/${segment(id)}`, {});
  }

  /** The activity of an environment, newest first. `before` is the ID of the previous page's last entry. */
  activity(
    env: string,
    page: { readonly before?: string; readonly limit?: number } = {},
  ): Promise<readonly ActivityEntry[]> {
    return this.get('/activity', { env, ...page });
  }

  /** Searches apps, namespaces, values, releases and instances. */
  search(query: SearchQuery): Promise<SearchResult> {
    return this.get('/search', { ...query });
  }
  /** Returns the audit log of all environments and apps, unless the query names one. */
  audit(query: AuditQuery = {}): Promise<AuditPage> {
    return this.get('/audit', { ...query });
  }

  /** Returns the members, quorum, last backup and current problems. It needs no quorum. */
  cluster(): Promise<ClusterStatus> {
    return this.get('/cluster');
  }
  /** Returns the connected member's metrics for the last hour. */
  clusterMetrics(): Promise<ClusterMetrics> {
    return this.get('/cluster/metrics');
  }

  /** Returns the authentication status of the store, and which of its clients have valid credentials. */
  securing(): Promise<Securing> {
    return this.get('/securing');
  }
  /** Creates the user `root`. This is possible only once. */
  createAdministrator(administrator: CreateAdministrator): Promise<Securing> {
    return this.send('POST', '/securing/administrator', administrator);
  }
  /** Enables authentication. From then on, every client needs credentials. */
  enableAuthentication(enable: EnableAuthentication = {}): Promise<Securing> {
    return this.send('POST', '/securing', enable);
  }

  /** Returns the permissions that the instances of an app need. */
  appRights(env: string, app: string): Promise<AppRights> {
    return this.get(`/envs/${segment(env)}/apps/${segment(app)}/rights`);
  }
  appTokens(): Promise<readonly AppToken[]> {
    return this.get('/tokens');
  }
  createAppToken({ app, env, rights, namespaces, allowUnknown }: CreateAppToken): Promise<NewAppToken> {
    // Proposed rights also say what they are used for.
    const keys = rights.map(({ key, isPrefix, access }) => ({ key, isPrefix, access }));
    return this.send('POST', '/tokens', { app, env, rights: keys, namespaces, allowUnknown });
  }
  /** Revokes an app token. Clients that use it lose access. */
  async deleteAppToken(name: string): Promise<void> {
    await this.send('DELETE', `/tokens/${segment(name)}`, {});
  }

  /**
   * Returns the outcome of the write with this ID, for five minutes after it. A write that has not finished at another
   * center, or has not arrived, is cancelled.
   */
  requestOutcome(id: string): Promise<RequestOutcome> {
    return this.transport.send(outcomeRequest(id));
  }

  private get<T>(path: string, query: Query = {}): Promise<T> {
    const given = Object.entries(query).flatMap(([name, value]) =>
      value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`],
    );
    return this.transport.send({
      method: 'GET',
      path: path + (given.length === 0 ? '' : `?${given.join('&')}`),
    });
  }

  private send<T>(method: string, path: string, body: unknown): Promise<T> {
    const request = { method, path, body };
    return this.resolver !== undefined && isResolvable(request)
      ? this.resolver.send(request)
      : this.transport.send(request);
  }
}

/** A client whose requests end with the signal. */
function abortable(options: CenterClientOptions, signal: AbortSignal): CenterClient {
  const { fetch: send = fetch } = options;
  return new CenterClient({ ...options, fetch: (url, init) => send(url, { ...init, signal }) });
}

function segment(name: string): string {
  return encodeURIComponent(name);
}

function pathOf({ env, app, namespace }: NamespaceName): string {
  return `/envs/${segment(env)}/apps/${segment(app)}/namespaces/${segment(namespace)}`;
}
