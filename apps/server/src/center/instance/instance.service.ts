import { type Instance, type Progress } from '@conclave/center-api';
import { type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../access/principal.js';
import { deletedError } from '../namespace/deleted.js';
import { Tombstones } from '../store/tombstones.js';
import { Instances } from './instances.js';

/** The instances and release progress that a caller can view. */
@Injectable()
export class InstanceService {
  constructor(
    private readonly instances: Instances,
    private readonly tombstones: Tombstones,
  ) {}

  /** @param app default: all apps. */
  async list(principal: Principal, env: string, app?: string): Promise<readonly Instance[]> {
    principal.checkAnyRole();
    const deletions = await this.tombstones.read();
    return (await this.instances.list(env, app))
      .filter(
        (instance) =>
          !deletions.hides({ env, app: instance.app }) && principal.may('viewer', { env, app: instance.app }),
      )
      .map((instance) => ({
        ...instance,
        namespaces: instance.namespaces.filter((ref) => canView(principal, env, ref)),
      }));
  }

  async progress(principal: Principal, id: NamespaceId): Promise<Progress> {
    principal.check('viewer', [id]);
    const [deleted] = (await this.tombstones.read()).around(id);
    if (deleted !== undefined) throw deletedError(deleted.object, deleted.row);
    return withVisibleLaggards(principal, id.env, await this.instances.progress(id));
  }

  /** @param app default: all apps. */
  async allProgress(principal: Principal, env: string, app?: string): Promise<readonly Progress[]> {
    principal.checkAnyRole();
    const deletions = await this.tombstones.read();
    return (await this.instances.allProgress(env, app))
      .filter((ref) => canView(principal, env, ref) && !deletions.hides({ env, ...ref }))
      .map((progress) => withVisibleLaggards(principal, env, progress));
  }
}

function canView(principal: Principal, env: string, { app, namespace }: NamespaceRef): boolean {
  return principal.may('viewer', { env, app, namespace });
}

/** The instances of other teams count toward the totals, but their names and errors are private. */
function withVisibleLaggards(principal: Principal, env: string, progress: Progress): Progress {
  const laggards = progress.laggards.filter(
    ({ app }) => app === undefined || principal.may('viewer', { env, app }),
  );
  return { ...progress, laggards };
}
