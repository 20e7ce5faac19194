import { type Instance, type InstanceNamespace, type Progress } from '@conclave/center-api';
import { formatRef, type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { deletedError } from '../../platform/namespace/deleted.js';
import { canViewReleased } from '../../platform/namespace/sharing.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { Instances } from './instances.js';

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
    const instances = await this.instances.list(env, isListed);
    if (principal.may('viewer', { env, app: '*', namespace: '*' })) return instances;
    const canView = ({ app: owner, namespace }: NamespaceRef): boolean =>
      canViewReleased(
        principal,
        { env, app: owner, namespace },
        publics.has(formatRef({ app: owner, namespace })),
      );
    return instances.map((instance) => ({
      ...instance,
      namespaces: instance.namespaces.filter(canView).map((running) => withVisibleBases(running, canView)),
    }));
  }

  async progress(principal: Principal, id: NamespaceId): Promise<Progress> {
    principal.check('viewer', [id]);
    const [deleted] = (await this.tombstones.read()).around(id);
    if (deleted !== undefined) throw deletedError(deleted.object, deleted.row);
    return this.instances.progress(id, (app) => principal.may('viewer', { env: id.env, app }));
  }

  /** @param app default: all apps. */
  async allProgress(principal: Principal, env: string, app?: string): Promise<readonly Progress[]> {
    principal.checkAnyRole();
    const deletions = await this.tombstones.read();
    const isListed = (ref: NamespaceRef): boolean =>
      (app === undefined || ref.app === app) &&
      principal.may('viewer', { env, ...ref }) &&
      !deletions.hides({ env, ...ref });
    return this.instances.allProgress(env, isListed, (name) => principal.may('viewer', { env, app: name }));
  }
}

/** The state of a base reveals its releases, so it is shown only for bases that the caller can view. */
function withVisibleBases(
  running: InstanceNamespace,
  canView: (ref: NamespaceRef) => boolean,
): InstanceNamespace {
  const { extends: bases, causes } = running;
  return {
    ...running,
    ...(bases === undefined ? {} : { extends: bases.filter(canView) }),
    ...(causes === undefined ? {} : { causes: causes.filter(canView) }),
  };
}
