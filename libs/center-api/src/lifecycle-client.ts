import { type CatalogueObject } from '@conclave/config-model';
import { type App, type ChangeApp, type ChangeEnv, type Env } from './catalogue.js';
import {
  type Clone,
  type CloneProgress,
  type CloneResult,
  type DeletedObject,
  type RemainingKeys,
} from './lifecycle.js';

interface Requests {
  get<T>(path: string): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

/** Changes, clones, deletes and restores environments, apps and namespaces. */
export class LifecycleClient {
  constructor(private readonly requests: Requests) {}

  changeEnv(env: string, change: ChangeEnv): Promise<Env> {
    return this.requests.send('PATCH', pathOf({ kind: 'env', env }), change);
  }

  changeApp(app: string, change: ChangeApp): Promise<App> {
    return this.requests.send('PATCH', pathOf({ kind: 'app', app }), change);
  }

  /** Copies the released values into drafts of a new object. After an interruption, call it again. */
  async clone(
    source: CatalogueObject,
    clone: Clone,
    onProgress?: (done: number, total: number) => void,
  ): Promise<CloneResult> {
    let sum: CloneResult = { drafts: 0, skipped: 0, warnings: [] };
    let after: string | undefined;
    // A center that does not know the field would copy the secrets, so it must get the chance to reject it.
    const secrets = clone.secrets ?? (source.kind === 'env' ? false : undefined);
    do {
      const step: CloneProgress = await this.requests.send('POST', `${pathOf(source)}/clone`, {
        ...clone,
        secrets,
        after,
      });
      sum = {
        drafts: sum.drafts + step.drafts,
        skipped: sum.skipped + step.skipped,
        warnings: [...sum.warnings, ...step.warnings],
      };
      onProgress?.(step.done, step.total);
      after = step.next;
    } while (after !== undefined);
    return sum;
  }

  /** Hides an unused object and schedules its purge. For a suspended purge, it restarts the waiting period. */
  delete(object: CatalogueObject): Promise<DeletedObject> {
    return this.requests.send('DELETE', pathOf(object), {});
  }

  async restore(object: CatalogueObject): Promise<void> {
    await this.requests.send('POST', `${pathOf(object)}/restore`, {});
  }

  /** Permanently removes a deleted object, and resolves when its name is free. */
  async purge(object: CatalogueObject): Promise<void> {
    await this.requests.send('POST', `${pathOf(object)}/purge`, {});
  }

  /** Call it before the purge, which also removes the roles that name the app. */
  remainingKeys(app: string): Promise<RemainingKeys> {
    return this.requests.get(`${pathOf({ kind: 'app', app })}/remaining-keys`);
  }

  /** The deleted objects that have not been purged yet. */
  deleted(): Promise<readonly DeletedObject[]> {
    return this.requests.get('/deleted');
  }
}

function pathOf(object: CatalogueObject): string {
  if (object.kind === 'env') return `/envs/${encodeURIComponent(object.env)}`;
  const app = `/apps/${encodeURIComponent(object.app)}`;
  return object.kind === 'app' ? app : `${app}/namespaces/${encodeURIComponent(object.namespace)}`;
}
