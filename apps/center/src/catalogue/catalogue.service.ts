import {
  type App,
  type ChangeApp,
  type ChangeEnv,
  type ChangeNamespace,
  type CreateApp,
  type CreateEnv,
  type CreateNamespace,
  type Env,
  type NamespaceSummary,
  type Scope,
} from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../platform/access/principal.js';
import { canViewReleased } from '../platform/namespace/sharing.js';
import { Readership } from '../platform/store/readership.js';
import { Catalogue } from './catalogue.js';
import { CatalogueWriter } from './catalogue-writer.js';

/** Lists, creates and changes environments, apps and namespaces. */
@Injectable()
export class CatalogueService {
  constructor(
    private readonly catalogue: Catalogue,
    private readonly writer: CatalogueWriter,
    private readonly readership: Readership,
  ) {}

  async envs(principal: Principal): Promise<readonly Env[]> {
    principal.checkAnyRole();
    return this.catalogue.envs(principal);
  }

  async apps(principal: Principal): Promise<readonly App[]> {
    principal.checkAnyRole();
    return this.catalogue.apps(principal);
  }

  /** @param app default: all apps. */
  async namespaces(principal: Principal, env: string, app?: string): Promise<readonly NamespaceSummary[]> {
    principal.checkAnyRole();
    const all = await this.catalogue.namespaces(env, app);
    return all.flatMap((each) => {
      const id = { env, app: each.app, namespace: each.namespace };
      if (principal.may('viewer', id)) return [each];
      return canViewReleased(principal, id, each.isPublic) ? [publicSummary(each)] : [];
    });
  }

  async createEnv(principal: Principal, create: CreateEnv): Promise<Env> {
    principal.check('admin', [wholeApp('*')]);
    return this.writer.createEnv(create, principal.actor);
  }

  async createApp(principal: Principal, create: CreateApp): Promise<App> {
    principal.check('admin', [wholeApp(create.name)]);
    return this.writer.createApp(create, principal.actor);
  }

  async createNamespace(
    principal: Principal,
    app: string,
    create: CreateNamespace,
  ): Promise<NamespaceSummary> {
    principal.check('admin', [wholeApp(app)]);
    await this.catalogue.require({ kind: 'app', app }, principal);
    return this.writer.createNamespace(app, create, principal.actor);
  }

  async changeEnv(principal: Principal, env: string, change: ChangeEnv): Promise<Env> {
    // The order belongs to all environments.
    principal.check('admin', [{ ...wholeApp('*'), env: change.position === undefined ? env : '*' }]);
    await this.catalogue.require({ kind: 'env', env }, principal);
    return this.writer.changeEnv(env, change, principal.actor);
  }

  async changeApp(principal: Principal, app: string, change: ChangeApp): Promise<App> {
    principal.check('admin', [wholeApp(app)]);
    await this.catalogue.require({ kind: 'app', app }, principal);
    return this.writer.changeApp(app, change, principal.actor);
  }

  async changeNamespace(
    principal: Principal,
    ref: NamespaceRef,
    change: ChangeNamespace,
  ): Promise<NamespaceSummary> {
    principal.check('admin', [wholeApp(ref.app)]);
    const changed = await this.writer.changeNamespace(ref, change, principal.actor);
    if (change.isPublic === true) await this.readership.widened({ ref });
    return changed;
  }
}

/** Other teams see nothing of a public namespace's draft. */
function publicSummary(summary: NamespaceSummary): NamespaceSummary {
  const { draftSavedAt: _hidden, ...released } = summary;
  return { ...released, draftChanges: 0, isReadOnly: true };
}

function wholeApp(app: string): Scope {
  return { env: '*', app, namespace: '*' };
}
