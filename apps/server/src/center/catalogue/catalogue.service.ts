import {
  type App,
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
import { type Principal } from '../access/principal.js';
import { canViewReleased } from '../namespace/sharing.js';
import { Catalogue } from './catalogue.js';

/** Lists, creates and changes environments, apps and namespaces. */
@Injectable()
export class CatalogueService {
  constructor(private readonly catalogue: Catalogue) {}

  async envs(principal: Principal): Promise<readonly Env[]> {
    principal.checkAnyRole();
    return this.catalogue.envs();
  }

  async apps(principal: Principal): Promise<readonly App[]> {
    principal.checkAnyRole();
    return (await this.catalogue.apps()).filter(({ name }) => principal.may('viewer', { app: name }));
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
    return this.catalogue.createEnv(create, principal.actor);
  }

  async createApp(principal: Principal, create: CreateApp): Promise<App> {
    principal.check('admin', [wholeApp(create.name)]);
    return this.catalogue.createApp(create, principal.actor);
  }

  async createNamespace(
    principal: Principal,
    app: string,
    create: CreateNamespace,
  ): Promise<NamespaceSummary> {
    principal.check('admin', [wholeApp(app)]);
    return this.catalogue.createNamespace(app, create, principal.actor);
  }

  async changeNamespace(
    principal: Principal,
    ref: NamespaceRef,
    change: ChangeNamespace,
  ): Promise<NamespaceSummary> {
    principal.check('admin', [wholeApp(ref.app)]);
    return this.catalogue.changeNamespace(ref, change, principal.actor);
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
