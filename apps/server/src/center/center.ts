import { type CenterInfo } from '@conclave/center-api';
import { type Clock, type ConclaveClient, nodeRuntime, op } from '@conclave/client';
import { Activity } from './activity/activity.js';
import { Audit } from './audit/audit.js';
import { NewestAudit } from './audit/newest-audit.js';
import { Catalogue } from './catalogue/catalogue.js';
import { Cluster } from './cluster/cluster.js';
import { EndpointSource } from './cluster/endpoint-source.js';
import { MemberSource } from './cluster/member-source.js';
import { documentBytesMax, Drafts } from './draft/drafts.js';
import { CenterIndex } from './index/center-index.js';
import { MemberAccounts } from './access/accounts.js';
import { type MemberCalls } from './access/member-calls.js';
import { Instances } from './instance/instances.js';
import { type KeptHistory } from './publishing/kept-history.js';
import { documentsPerRelease, Publisher, type PublisherOptions } from './publishing/publisher.js';
import { History } from './release/history.js';
import { Releases } from './release/releases.js';
import { Rollbacks } from './release/rollbacks.js';
import { Search } from './search/search.js';
import { AppRightsFinder } from './securing/app-rights.js';
import { AppTokens } from './securing/app-tokens.js';
import { FirstAdministrator } from './securing/first-administrator.js';
import { Securing } from './securing/securing.js';
import { StoreClients } from './securing/store-clients.js';
import { StoreUsers } from './securing/store-users.js';
import { LiveRows } from './store/live-rows.js';
import { TrialEndings } from './trial/trial-endings.js';
import { TrialLeases } from './trial/trial-leases.js';
import { TrialStarts } from './trial/trial-starts.js';
import { Trials } from './trial/trials.js';

export interface CenterOptions {
  /** Milliseconds since the Unix epoch. */
  readonly wall: () => number;
  /** The version of this program. */
  readonly version: string;
  readonly history?: KeptHistory;
  /** The timers; default: those of this process. */
  readonly clock?: Pick<Clock, 'setTimer'>;
  /**
   * The database for search and audit: the path of an SQLite file, or `postgres://…`. Without it both answer
   * with an error.
   */
  readonly index?: string;
  /** Called once for each reason why the index is not available. Everything else goes on working. */
  readonly onIndexTrouble?: (reason: string) => void;
  /** The member that this center belongs to. Without one, the center cannot change users of the store. */
  readonly member?: MemberCalls;
  /**
   * The file with the one-time link for the first administrator. It is undefined when the member also
   * serves a store without users.
   */
  readonly administratorLink?: string;
}

/** The parts of the center that change who may use the store. A center outside of a member does not have them. */
export interface StoreSecurity {
  readonly securing: Securing;
  readonly tokens: AppTokens;
}

/** All functions of the config center, on top of a client of its store. The HTTP API uses this class. */
export class Center {
  readonly rows: LiveRows;
  readonly catalogue: Catalogue;
  readonly drafts: Drafts;
  readonly instances: Instances;
  readonly releases: Releases;
  readonly rollbacks: Rollbacks;
  readonly history: History;
  readonly activity: Activity;
  readonly trialLeases: TrialLeases;
  readonly trials: Trials;
  readonly index: CenterIndex;
  readonly search: Search;
  readonly audit: Audit;
  readonly cluster: Cluster;
  /** Undefined for a center of its own. */
  readonly security: StoreSecurity | undefined;

  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'leases' | 'watch' | 'cluster'>,
    private readonly options: CenterOptions,
  ) {
    const {
      wall,
      clock = nodeRuntime.clock,
      index: place,
      onIndexTrouble: onTrouble = () => undefined,
    } = options;
    this.rows = new LiveRows(client);
    this.security = securityOf(client, this.rows, options);
    const prepare: PublisherOptions['prepare'] = (documents) =>
      this.security?.tokens.letReadExtended(documents) ?? Promise.resolve();
    const publisher = new Publisher(client, { ...options, prepare });
    this.catalogue = new Catalogue(client, this.rows, wall);
    this.drafts = new Drafts(client, this.catalogue, wall);
    this.instances = new Instances(this.rows);
    this.releases = new Releases(client, publisher, this.instances, this.catalogue);
    this.rollbacks = new Rollbacks(client, publisher, this.instances);
    this.history = new History(client);
    this.activity = new Activity(client, this.history);
    const endings = new TrialEndings(client, wall);
    const leases = new TrialLeases(client, this.rows, endings, clock);
    this.trialLeases = leases;
    const parts = { starts: new TrialStarts(client, endings, wall, prepare), endings, leases };
    this.trials = new Trials(client, this.rows, this.instances, parts);
    const { catalogue, instances } = this;
    const newest = new NewestAudit(client);
    this.index = new CenterIndex(client, { ...(place === undefined ? {} : { place }), clock, onTrouble });
    this.search = new Search({ catalogue, instances, index: this.index, newest });
    this.audit = new Audit(this.activity, this.index, newest);
    const { member } = options;
    this.cluster = new Cluster(
      member === undefined ? new EndpointSource(client.cluster, wall) : new MemberSource(member),
    );
  }

  /** Describes this center and its store. */
  async info(): Promise<CenterInfo> {
    const { clusterId } = await this.client.kv.txn().do(op.get('/conclave/')).commit();
    return {
      version: this.options.version,
      clusterId: clusterId.toString(16),
      limits: { documents: documentsPerRelease, documentBytes: documentBytesMax },
    };
  }
}

function securityOf(
  client: Pick<ConclaveClient, 'kv' | 'leases'>,
  rows: LiveRows,
  { member, administratorLink: link, wall }: CenterOptions,
): StoreSecurity | undefined {
  if (member === undefined) return undefined;
  const users = new StoreUsers(member);
  const clients = new StoreClients(member);
  const first = link === undefined ? undefined : new FirstAdministrator(client, link, wall);
  return {
    securing: new Securing(new MemberAccounts(member), users, clients, first),
    tokens: new AppTokens(client, users, new AppRightsFinder(client, rows, clients), clients),
  };
}
