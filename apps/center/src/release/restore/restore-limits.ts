import { type NotRestored, type RestoreNotes } from '@conclave/center-api';
import { formatRef, type NamespaceRef, parseRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { borrowedNamespaces } from '../../activity/history/borrowed-namespaces.js';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { effectiveDifference } from '../../pipeline/changes/effective-values.js';
import { type Principal } from '../../platform/access/principal.js';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { canViewReleased } from '../../platform/namespace/sharing.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { RolloutRows } from '../rollout/rollout-rows.js';
import { type LaterGrays } from './gray-endings.js';
import { type RestorePlan } from './restore-planner.js';

/** A running rollout or trial. */
interface Gray {
  readonly id: string;
  readonly documents: readonly NamespaceRef[];
  readonly startedAt: number;
}

/** Finds what else decides the values of an app's instances: rollouts, trials, and the namespaces of other apps. */
@Injectable()
export class RestoreLimits {
  constructor(
    private readonly histories: ConfigHistories,
    private readonly instances: InstanceService,
    private readonly rollouts: RolloutRows,
    private readonly rows: LiveRows,
    private readonly publics: PublicNamespaces,
  ) {}

  async of(
    principal: Principal,
    { env, app }: AppId,
    plan: RestorePlan,
  ): Promise<{ readonly notes: RestoreNotes; readonly later: LaterGrays }> {
    const publics = await this.publics.read();
    const rollouts = fates(await this.rollouts.list(env, ({ end }) => end === undefined), app, plan);
    const trials = fates(await this.trials({ env, app }), app, plan);
    const shown = (grays: readonly Gray[]): readonly NamespaceRef[] =>
      distinctRefs(grays.flatMap(({ documents }) => documents))
        .filter((ref) => plan.history.isUsedAt(ref, plan.moment.at))
        .filter((ref) => canViewReleased(principal, { ...ref, env }, publics.has(formatRef(ref))));
    const abortedRollouts = [...rollouts.superseded, ...rollouts.later].map(({ id }) => id);
    const cancelledTrials = [...trials.superseded, ...trials.later].map(({ id, documents }) => ({
      id,
      namespaces: documents.flatMap((ref) => (ref.app === app ? ref.namespace : [])),
    }));
    return {
      notes: {
        overrides: plan.overrides,
        notRestored: [
          ...plan.notRestored,
          ...listed(shown(rollouts.continuing), 'rollout'),
          ...listed(shown(trials.continuing), 'trial'),
          ...listed(await this.changedElsewhere(principal, { env, app }, plan.moment.at), 'other-app'),
        ],
        ...(abortedRollouts.length > 0 && { abortedRollouts }),
        ...(cancelledTrials.length > 0 && { cancelledTrials }),
      },
      later: { rollouts: rollouts.later.map(({ id }) => id), trials: trials.later.map(({ id }) => id) },
    };
  }

  /** Those on the app's instances, and those of its drafts. */
  private async trials({ env, app }: AppId): Promise<readonly Gray[]> {
    return ofKind(await this.rows.read('trials'), 'trial').flatMap(({ key, row }) => {
      const documents = [...row.drafts.keys()].map(parseRef);
      const isRelated = key.env === env && [row, ...documents].some((each) => each.app === app);
      return isRelated ? { id: key.trial, documents, startedAt: row.startedAt } : [];
    });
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

/** The release itself ends the `superseded` ones. One that includes another app's namespace is not the app's to end. */
function fates(
  grays: readonly Gray[],
  app: string,
  { changed, moment }: RestorePlan,
): Record<'superseded' | 'later' | 'continuing', readonly Gray[]> {
  const released = changed.map(({ stored }) => stored.id);
  const superseded = grays.filter(({ documents }) => documents.some((ref) => includesRef(released, ref)));
  const others = grays.filter((gray) => !superseded.includes(gray));
  const later = others.filter(
    ({ documents, startedAt }) => startedAt > moment.at && documents.every((ref) => ref.app === app),
  );
  return { superseded, later, continuing: others.filter((gray) => !later.includes(gray)) };
}

function listed(refs: readonly NamespaceRef[], reason: NotRestored['reason']): readonly NotRestored[] {
  return refs.map(({ app, namespace }) => ({ app, namespace, reason }));
}
