import { hiddenApp, type PreflightGroup, type PreflightOptions } from '@conclave/center-api';
import { type RoleHolder } from '../../platform/namespace/sharing.js';

/**
 * Replaces the names of the apps that a caller cannot view, in responses. The pipeline and stored rows keep the
 * names, because an approver or the rollout driver may view other apps than the requester.
 */
export class HiddenApps {
  constructor(
    private readonly caller: RoleHolder,
    private readonly env: string,
  ) {}

  has(app: string): boolean {
    return !this.caller.may('viewer', { env: this.env, app });
  }

  inGroups(groups: readonly PreflightGroup[]): readonly PreflightGroup[] {
    const hidden = [...new Set(groups.map(({ app }) => app))].filter((app) => this.has(app));
    return groups.map((group) =>
      hidden.includes(group.app)
        ? { ...group, app: hiddenApp, hiddenIndex: hidden.indexOf(group.app) }
        : group,
    );
  }

  inOptions(options: PreflightOptions | undefined): PreflightOptions | undefined {
    if (options?.acknowledge === undefined) return options;
    const apps = options.acknowledge.map((app) => (this.has(app) ? hiddenApp : app));
    return { ...options, acknowledge: [...new Set(apps)] };
  }

  /** Replaces `:hidden` with the hidden apps among the groups that block. */
  named(
    options: PreflightOptions | undefined,
    blocking: readonly PreflightGroup[],
  ): PreflightOptions | undefined {
    if (options?.acknowledge?.includes(hiddenApp) !== true) return options;
    const hidden = blocking.map(({ app }) => app).filter((app) => this.has(app));
    const others = options.acknowledge.filter((app) => app !== hiddenApp);
    return { ...options, acknowledge: [...new Set([...others, ...hidden])] };
  }
}
