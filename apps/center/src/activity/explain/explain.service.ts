import {
  CenterError,
  type ExplainedNamespace,
  type InstanceExplanation,
  type KeyExplanation,
} from '@conclave/center-api';
import { type AppId, formatRef, type InstanceId, parseRef, plainPath } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { DeclaredUse } from '../../fleet/declared/declared-use.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { Instances } from '../../fleet/instance/instances.js';
import { viewFilter } from '../../fleet/instance/report-messages.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { ReleasedLayers } from '../../pipeline/changes/released-layers.js';
import { type Principal } from '../../platform/access/principal.js';
import { deletedError } from '../../platform/namespace/deleted.js';
import { append } from '../../platform/namespace/link-graph.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { Configurations } from './configurations.js';
import { explainNamespace } from './instance-values.js';
import { keyVariants, type NamespaceVariants } from './key-variants.js';
import { ReleaseHeads } from './release-heads.js';

/** For one response. */
const valuesMax = 10_000;

/** Derives what instances run from their reports and the releases. It sends no request to an instance. */
@Injectable()
export class ExplainService {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly instances: Instances,
    private readonly scoped: InstanceService,
    private readonly publics: PublicNamespaces,
    private readonly tombstones: Tombstones,
    private readonly declared: DeclaredSecrets,
    private readonly use: DeclaredUse,
  ) {}

  /** @throws CenterError `forbidden`, `not-found` (rejects). */
  async instance(principal: Principal, id: InstanceId): Promise<InstanceExplanation> {
    const configurations = await this.open(principal, id);
    const found = await this.scoped.find(principal, id);
    if (found === undefined) {
      const message = `${id.app} has no instance '${id.instance}' in ${id.env}; it may have stopped, so check the list of instances`;
      throw new CenterError({ code: 'not-found', message });
    }
    const namespaces: ExplainedNamespace[] = [];
    let room = valuesMax;
    for (const name of found.instance.namespaces.map(formatRef).filter(configurations.canView)) {
      const explained = await explainNamespace(configurations, { id, row: found.row }, name, room);
      room -= explained.values.length;
      namespaces.push(explained);
    }
    return { instance: found.instance, namespaces };
  }

  /** @throws CenterError `forbidden`, `not-found`; ConfigModelError for a malformed path (rejects). */
  async key(principal: Principal, id: AppId, path: string): Promise<KeyExplanation> {
    const configurations = await this.open(principal, id);
    const plain = plainPath(path);
    const readers = new Map<string, Report[]>(configurations.heads.namesOf(id.app).map((name) => [name, []]));
    for (const report of await this.instances.reports(id.env))
      if (report.id.app === id.app)
        for (const name of report.row.namespaces.keys()) append(readers, name, report);
    const all: NamespaceVariants[] = [];
    for (const [name, reports] of readers)
      if (configurations.canView(name)) all.push(await keyVariants(configurations, name, reports, plain));
    // A document that the caller cannot read might have any key, so it is listed only as a last resort.
    const wanted = all.some(({ presence }) => presence === 'certain') ? 'certain' : 'possible';
    return { path, namespaces: all.filter(({ presence }) => presence === wanted).map(({ shown }) => shown) };
  }

  private async open(caller: Principal, { env, app }: AppId): Promise<Configurations> {
    caller.check('viewer', [{ env, app }]);
    const [deletions, publics, rows] = await Promise.all([
      this.tombstones.read(),
      this.publics.read(),
      this.rows.read('config'),
    ]);
    const [deleted] = deletions.around({ env, app });
    if (deleted !== undefined) throw deletedError(deleted.object, deleted.row);
    const isPermitted = viewFilter(caller, env, publics);
    return new Configurations({
      env,
      app,
      caller,
      client: this.client,
      declared: this.declared,
      uses: await this.use.among(env, [app]),
      heads: new ReleaseHeads(env, rows),
      layers: new ReleasedLayers(this.client, env, caller, publics),
      canView: (name) => isPermitted(name) && !deletions.hides({ env, ...parseRef(name) }),
    });
  }
}
