import { type NotRestored, type RestoreNotes } from '@conclave/center-api';
import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { borrowedNamespaces } from '../../activity/history/borrowed-namespaces.js';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { effectiveDifference } from '../../pipeline/changes/effective-values.js';
import { type Principal } from '../../platform/access/principal.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { canViewReleased } from '../../platform/namespace/sharing.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { RolloutRows } from '../rollout/rollout-rows.js';
import { type RestorePlan } from './restore-planner.js';

/** Finds what else decides the values of an app's instances: rollouts, and the namespaces of other apps. */
@Injectable()
export class RestoreLimits {
  constructor(
    private readonly histories: ConfigHistories,
    private readonly instances: InstanceService,
    private readonly rollouts: RolloutRows,
    private readonly publics: PublicNamespaces,
  ) {}

  async of(principal: Principal, app: AppId, plan: RestorePlan): Promise<RestoreNotes> {
    const { env } = app;
    const released = plan.changed.map(({ stored }) => stored.id);
    const publics = await this.publics.read();
    const active = await this.rollouts.list(env, ({ end }) => end === undefined);
    const aborted = active.filter(({ documents }) => documents.some((ref) => includesRef(released, ref)));
    const continuing = active
      .flatMap((row) => (aborted.includes(row) ? [] : row.documents))
      .filter((ref) => plan.history.isUsedAt(ref, plan.moment.at))
      .filter((ref) => canViewReleased(principal, { ...ref, env }, publics.has(formatRef(ref))));
    return {
      overrides: plan.overrides,
      notRestored: [
        ...plan.notRestored,
        ...listed(continuing, 'rollout'),
        ...listed(await this.changedElsewhere(principal, app, plan.moment.at), 'other-app'),
      ],
      ...(aborted.length > 0 && { abortedRollouts: aborted.map(({ id }) => id) }),
    };
  }

  private async changedElsewhere(
    principal: Principal,
    { env, app }: AppId,
    at: number,
  ): Promise<readonly NamespaceRef[]> {
    const borrowed = borrowedNamespaces(await this.instances.list(principal, env, app));
    const history = await this.histories.of(principal, env, borrowed);
    const [earlier, now] = [history.at(history.momentAt(at)), history.layers.at()];
    const differences = await Promise.all(borrowed.map((id) => effectiveDifference(id, earlier, now)));
    return differences.flatMap(({ leaves, hasGap }, index) =>
      hasGap || leaves.length > 0 ? borrowed[index]! : [],
    );
  }
}

function listed(refs: readonly NamespaceRef[], reason: NotRestored['reason']): readonly NotRestored[] {
  return refs.map(({ app, namespace }) => ({ app, namespace, reason }));
}
