import { type RolloutPlan } from '@conclave/center-api';
import { nameOf, type Place, type Ref } from '../world/cast.js';
import { type Document, Documents } from './documents.js';
import { Lineage, type Return } from './lineage.js';
import { type Gray, Published } from './published.js';

export interface AuditEntry {
  readonly action: string;
  readonly at: number;
  readonly restoredTo?: number;
  readonly by: { readonly name: string; readonly kind: string };
  readonly env?: string;
  readonly app?: string;
  readonly reason?: string;
  readonly subject?: string;
  readonly detail?: string;
  readonly releases?: Readonly<Record<string, string>>;
}

export interface RolloutRow {
  readonly id: string;
  readonly env: string;
  readonly documents: readonly Ref[];
  readonly plan: Required<RolloutPlan>;
  readonly progress: { readonly step: number; readonly bakedMs: number; readonly pause?: object };
}

export interface VerdictRow {
  readonly state: string;
  readonly documents: readonly (Ref & { readonly release: string })[];
  readonly notRolledBack?: string;
}

/** One revision of the store. */
export interface Commit {
  readonly revision: string;
  /** The new rows by key; undefined for a deleted one. */
  readonly writes: ReadonlyMap<string, string | undefined>;
  readonly audit: readonly AuditEntry[];
  /** The same object as `after`, unless the commit changed a current release or a gray release. */
  readonly before: Published;
  readonly after: Published;
  /** The namespaces whose current release changed. */
  readonly released: readonly Place[];
}

export interface PastCommit extends Commit {
  readonly env: string;
  readonly at: number;
}

export function entryOf({ audit }: Commit, ...actions: readonly string[]): AuditEntry | undefined {
  return audit.find(({ action }) => actions.includes(action));
}

/** Follows the store's rows. It is the only code of the simulator that knows their keys and formats. */
export class Model {
  published = new Published();
  /** The commits of all releases, oldest first. */
  readonly history: PastCommit[] = [];
  private readonly rows = new Map<string, Map<string, string>>();
  private readonly documents = new Documents();
  private readonly lineages = new Map<string, Lineage>();

  apply(revision: string, writes: Commit['writes']): Commit {
    const before = this.published;
    const audit: AuditEntry[] = [];
    const released: Place[] = [];
    for (const [key, text] of writes) {
      if (text === undefined) this.table(key).delete(key);
      else this.table(key).set(key, text);
      if (text !== undefined && key.startsWith('/conclave/meta/keys/')) this.documents.learnKeys(key, text);
      if (text !== undefined && key.startsWith('/conclave/audit/'))
        audit.push(JSON.parse(text) as AuditEntry);
    }
    for (const [key, text] of writes) {
      const [, env, name, row] =
        /^\/conclave\/config\/([^/]+)\/([^/]+\/[^/_]+)\/(current|gray)/.exec(key) ?? [];
      if (row === 'current') released.push({ env, name });
      if (row === 'current') this.setCurrent(`${env}/${name}`, text);
      if (row === 'gray') this.setGray(`${env}/${name}`, key, text, writes);
    }
    const commit = { revision, writes, audit, before, after: this.published, released };
    for (const place of released)
      this.lineage(place).add(
        this.published.document(place.env, place.name)?.release ?? '0',
        this.returnOf(commit, place),
      );
    const release = entryOf(commit, 'released', 'rolled-back');
    if (release !== undefined) this.history.push({ ...commit, env: release.env!, at: release.at });
    return commit;
  }

  lineage({ env, name }: Place): Lineage {
    return this.lineages.getOrInsertComputed(`${env}/${name}`, () => new Lineage());
  }

  /** The namespaces in which the latest commit has brought back a release that was undone. */
  redone({ released }: Commit): readonly Place[] {
    return released.filter((place) => this.lineage(place).kind === 'redo');
  }

  stateAt(env: string, at: number): Published {
    return this.history.findLast((each) => each.env === env && each.at <= at)?.after ?? new Published();
  }

  draft({ env, name }: Place): Document | undefined {
    const text = this.row(`drafts/${env}/${name}`);
    return text === undefined ? undefined : this.documents.read(`${env}/${name}`, text);
  }

  /** The retained releases, oldest first. */
  releases({ env, name }: Place): readonly Document[] {
    return this.under(`releases/${env}/${name}/`).map(([, text]) =>
      this.documents.read(`${env}/${name}`, text),
    );
  }

  /** The active rollouts, oldest first. */
  rollouts(env = ''): readonly RolloutRow[] {
    return this.under(`rollouts/${env}`).map(([, text]) => JSON.parse(text) as RolloutRow);
  }

  /** The drafts that active or aborted rollouts hold. */
  frozen(env: string): readonly { rollout: string; name: string; document: Document }[] {
    return this.under(`rollout-drafts/${env}/`).map(([key, text]) => {
      const [rollout, at] = key.split('/').slice(-2);
      const row = this.row(`rollouts/${env}/${rollout}`) ?? this.row(`rollout-results/${env}/${rollout}`)!;
      const name = nameOf((JSON.parse(row) as RolloutRow).documents[Number(at)]);
      return { rollout, name, document: this.documents.read(`${env}/${name}`, text) };
    });
  }

  trials(env: string): readonly { id: string; app: string; instance: string }[] {
    return this.under(`trials/${env}/`).map(([key, text]) => ({
      ...(JSON.parse(text) as { app: string; instance: string }),
      id: key.split('/').at(-1)!,
    }));
  }

  /** The IDs of a namespace's data keys, oldest first. */
  dataKeys({ env, name }: Place): readonly string[] {
    const { keys = [] } = JSON.parse(this.row(`meta/keys/${env}/${name}/keys`) ?? '{}') as {
      keys?: { id: string }[];
    };
    return keys.map(({ id }) => id);
  }

  /** The ID of the approval request that a commit has used. */
  usedApproval({ writes }: Commit): string | undefined {
    const used = [...writes].find(
      ([key, text]) => key.startsWith('/conclave/approvals/') && text?.includes('"state":"used"'),
    );
    return used?.[0].split('/').at(-1);
  }

  /** True when a commit changes the keys that instances read. */
  changesKeys({ writes }: Commit, env: string, app: string): boolean {
    return [...writes.keys()].some((key) => key.startsWith(`/conclave/config/${env}/${app}/_center/keys/`));
  }

  changesRollouts({ writes }: Commit): boolean {
    return [...writes.keys()].some((key) => key.startsWith('/conclave/rollouts/'));
  }

  /** The verdicts that a commit has concluded. */
  verdictsOf({ writes }: Commit): readonly VerdictRow[] {
    return [...writes].flatMap(([key, text]) =>
      key.startsWith('/conclave/verdicts/') && text !== undefined
        ? (JSON.parse(text) as { verdict: VerdictRow }).verdict
        : [],
    );
  }

  /** A restart watch, which has version 3, does not count, because it waits for a deployment. */
  hasOpenVerdict(): boolean {
    const rows = [...this.table('/conclave/open-verdicts/').values()];
    return rows.some((text) => (JSON.parse(text) as { version: number }).version < 3);
  }

  reportKey(env: string, app: string, instance: string): string {
    return `/conclave/instances/${env}/${app}/${instance}`;
  }

  hasReport({ env, app, id }: { env: string; app: string; id: string }): boolean {
    return this.row(`instances/${env}/${app}/${id}`) !== undefined;
  }

  reportCount(env: string): number {
    return this.under(`instances/${env}/`).filter(([key]) => key.includes('-pod-') && !key.includes('/_'))
      .length;
  }

  hasDeclaredKeys(env: string, app: string): boolean {
    return this.under(`instances/${env}/${app}/_declared/`).length > 0;
  }

  isProtected(env: string): boolean {
    return this.row(`protection/${env}`) !== undefined;
  }

  allowsEmergency(env: string): boolean {
    return this.row(`protection/${env}`)?.includes('"allowsEmergency":true') === true;
  }

  isEnforced(env: string): boolean {
    return this.row(`meta/envs/${env}`)?.includes('"enforcePreflight":true') === true;
  }

  isPublic(name: string): boolean {
    return this.row(`meta/namespaces/${name}`)?.includes('"public":true') === true;
  }

  isDeleted({ env, name }: Place): boolean {
    const objects = [`env/${env}`, `app/${name.split('/')[0]}`, `namespace/${name}`];
    return objects.some((object) => this.row(`meta/deleted/${object}`) !== undefined);
  }

  /** Undefined unless the commit is a rollback or a restore. */
  private returnOf(commit: Commit, { env, name }: Place): Return | undefined {
    const entry = entryOf(commit, 'rolled-back');
    if (entry === undefined) return undefined;
    if (entry.restoredTo !== undefined)
      return { target: this.stateAt(env, entry.restoredTo).document(env, name)?.release, isCopy: false };
    const [, row] = [...commit.writes].find(
      ([key, text]) => key.startsWith(`/conclave/releases/${env}/${name}/`) && text !== undefined,
    )!;
    return { target: (JSON.parse(row!) as { restores: string }).restores, isCopy: true };
  }

  private setCurrent(location: string, text: string | undefined): void {
    const current = new Map(this.published.current);
    if (text === undefined) current.delete(location);
    else current.set(location, this.documents.read(location, text));
    this.published = new Published(current, this.published.grays);
  }

  private setGray(location: string, key: string, text: string | undefined, writes: Commit['writes']): void {
    const grays = new Map<string, Gray>(this.published.grays);
    if (text === undefined) grays.delete(key);
    else {
      const { instances = [] } = (JSON.parse(text) as { match: { instances?: string[] } }).match;
      const rollout = /\/trial:rollout:(.+)$/.exec(decodeURIComponent(key))?.[1];
      for (const [other, shard] of writes)
        if (shard !== undefined && other.includes(`/_center/cohorts/${rollout}/`))
          instances.push(...(JSON.parse(shard) as { instances: string[] }).instances);
      grays.set(key, { ...this.documents.read(location, text), location, rollout, instances });
    }
    this.published = new Published(this.published.current, grays);
  }

  private row(path: string): string | undefined {
    const key = `/conclave/${path}`;
    return this.table(key).get(key);
  }

  private under(path: string): readonly (readonly [string, string])[] {
    const prefix = `/conclave/${path}`;
    return [...this.table(prefix)].filter(([key]) => key.startsWith(prefix));
  }

  /** Rows are grouped by their second segment, so that a prefix query skips the audit log. */
  private table(key: string): Map<string, string> {
    const name = key.split('/', 3)[2];
    if (!this.rows.has(name)) this.rows.set(name, new Map());
    return this.rows.get(name)!;
  }
}
