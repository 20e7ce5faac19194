import { type Instance, type Progress } from '@conclave/center-api';
import { type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { deletedError } from '../../platform/namespace/deleted.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { Instances } from './instances.js';
import { type InstanceScope } from './progress.js';
import { viewFilter } from './report-messages.js';

/** The instances and release progress that a caller can view. */
@Injectable()
export class InstanceService {
  constructor(
    private readonly instances: Instances,
    private readonly tombstones: Tombstones,
    private readonly publics: PublicNamespaces,
  ) {}

  /** @param app default: all apps. */
  async list(principal: Principal, env: string, app?: string): Promise<readonly Instance[]> {
    principal.checkAnyRole();
    const [deletions, publics] = await Promise.all([this.tombstones.read(), this.publics.read()]);
    const isListed = (name: string): boolean =>
      (app === undefined || name === app) &&
      !deletions.hides({ env, app: name }) &&
      principal.may('viewer', { env, app: name });
    const viewsAll = principal.may('viewer', { env, app: '*', namespace: '*' });
    return this.instances.list(env, isListed, viewsAll ? undefined : viewFilter(principal, env, publics));
  }

  async progress(principal: Principal, id: NamespaceId): Promise<Progress> {
    principal.check('viewer', [id]);
    const [deleted] = (await this.tombstones.read()).around(id);
    if (deleted !== undefined) throw deletedError(deleted.object, deleted.row);
    return this.instances.progress(id, await this.scopeOf(principal, id.env));
  }

  /** @param app default: all apps. */
  async allProgress(principal: Principal, env: string, app?: string): Promise<readonly Progress[]> {
    principal.checkAnyRole();
    const deletions = await this.tombstones.read();
    const isListed = (ref: NamespaceRef): boolean =>
      (app === undefined || ref.app === app) &&
      principal.may('viewer', { env, ...ref }) &&
      !deletions.hides({ env, ...ref });
    return this.instances.allProgress(env, isListed, await this.scopeOf(principal, env));
  }

  private async scopeOf(principal: Principal, env: string): Promise<InstanceScope> {
    return {
      isNamed: (app) => principal.may('viewer', { env, app }),
      canView: viewFilter(principal, env, await this.publics.read()),
    };
  }
}
