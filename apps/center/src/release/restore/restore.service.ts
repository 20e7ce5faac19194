import {
  CenterError,
  type CreateRestore,
  type EmergencyRestore,
  type RestoreOutcome,
  type RestoreTarget,
} from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { currentKey, parseRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { emergencyDenied, Protections } from '../../pipeline/protection/protections.js';
import { requestPreflight } from '../../pipeline/publishing/preflight-request.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { type ReleaseRequest, replanOnConflict } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { outcomeOf } from '../direct/outcome.js';
import { type PlannedPolicy, ReleasePolicies } from '../direct/release-policies.js';
import { ReleasedDocuments } from '../direct/released-documents.js';
import { emergencyObstacle } from './emergency-rules.js';
import { emergencyWrites } from './emergency.service.js';
import { GrayEndings, type LaterGrays } from './gray-endings.js';
import { RestoreLimits } from './restore-limits.js';
import { type RestorePlan, RestorePlanner } from './restore-planner.js';

/** The clocks of a client and of this center can differ by this much. */
const skewMs = 60_000;

type Emergency = Omit<EmergencyRestore, 'releases'>;

/** Brings an app's effective values back to an earlier time, as one release, and ends its later rollouts and trials. */
@Injectable()
export class RestoreService {
  constructor(
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
    private readonly catalogue: Catalogue,
    private readonly protections: Protections,
    private readonly planner: RestorePlanner,
    private readonly limits: RestoreLimits,
    private readonly endings: GrayEndings,
    private readonly secrets: DocumentSecrets,
    private readonly pipeline: ReleasePipeline,
    private readonly described: ReleasedDocuments,
    private readonly policies: ReleasePolicies,
  ) {}

  /** @throws CenterError (rejects) with the reason `history-too-short` or `emergency-denied`; errors of the pipeline. */
  async restore(principal: Principal, create: CreateRestore): Promise<RestoreOutcome> {
    const { env, app, at } = create;
    // An editor can request approval. The plan shows every namespace, so the role must cover the whole app.
    const role = (await this.protections.since(env)) === undefined ? 'releaser' : 'editor';
    principal.check('viewer', [{ env, app, namespace: '*' }]);
    principal.check(role, [{ env, app, namespace: '*' }]);
    await this.catalogue.require({ kind: 'env', env }, principal);
    await this.catalogue.require({ kind: 'app', app }, principal);
    if (at > this.clock.wall() + skewMs) {
      const message = `${new Date(at).toISOString()} is in the future; nothing was changed; check the time and its zone`;
      throw new CenterError({ code: 'invalid', field: 'at', message });
    }
    const { outcome, later } = await this.writer.retry('these namespaces', () =>
      this.attempt(principal, create).catch(replanOnConflict),
    );
    // This follows the release, because a restore that is denied or awaits approval must change nothing.
    if (create.dryRun !== true) await this.endings.end(principal, env, later, outcome.revision !== undefined);
    return outcome;
  }

  private async attempt(
    caller: Principal,
    create: CreateRestore,
  ): Promise<{ readonly outcome: RestoreOutcome; readonly later: LaterGrays }> {
    const { env, app, at } = create;
    const plan = await this.planner.plan(env, targetOf(create));
    if ((create.seen ?? plan.state) !== plan.state) {
      const message = `${app} or one of its bases was released after your preview; nothing was changed; preview the restore again`;
      throw new CenterError({ code: 'conflict', message });
    }
    const { emergency, ...path } = await this.emergencyOf(caller, create, plan);
    const changed = await this.encrypted(plan);
    const { documents: shown, instances, effective } = await this.described.describe(env, changed);
    const { notes, later } = await this.limits.of(caller, { env, app }, plan);
    const about = { at, state: plan.state, ...notes };
    const { request: preflight, response: checked } = requestPreflight(create);
    const documents = changed.map(({ document }) => document);
    const restore = { target: targetOf(create), basis: basisOf(plan), emergency: emergency?.id };
    const proposal = {
      kind: 'restore',
      caller,
      env,
      documents,
      preflight,
      restore,
      policy: create.policy,
    } as const;
    const { also, response } = await this.policies.plan(proposal, changed);
    if (create.dryRun === true || documents.length === 0) {
      if (documents.length > 0) await this.pipeline.validate(proposal);
      const outcome = { env, documents: shown, ...(await effective(caller)), ...about, ...path, ...checked };
      return { outcome, later };
    }
    const comment = create.comment || (create.emergency ?? '');
    const released = await this.pipeline.release(proposal, {
      comment,
      instances,
      also: emergency ? withRecord(also, { ...emergency, notRestored: about.notRestored }) : also,
    });
    const outcome = {
      ...outcomeOf(env, shown, released),
      ...(await effective(caller, released)),
      ...about,
      ...(emergency && { emergency: emergency.id }),
      ...checked,
      ...response(),
    };
    return { outcome, later };
  }

  /** An unprotected environment needs no emergency path, so a reason is only a comment there. */
  private async emergencyOf(
    caller: Principal,
    create: CreateRestore,
    plan: RestorePlan,
  ): Promise<Pick<RestoreOutcome, 'emergencyPath'> & { readonly emergency?: Emergency }> {
    const { env, app, at: restoredTo, emergency: reason } = create;
    const protection = await this.protections.read(env);
    if (protection === undefined) return {};
    const obstacle = emergencyObstacle(caller, { ...create, ...targetOf(create) }, plan, protection);
    const emergencyPath = obstacle === undefined ? { isAvailable: true } : { isAvailable: false, obstacle };
    if (typeof reason !== 'string') return { emergencyPath };
    if (obstacle !== undefined) throw emergencyDenied(obstacle);
    const restored = { by: caller.actor, at: this.clock.wall(), comment: reason };
    return {
      emergencyPath,
      emergency: { env, id: this.random.bytes(16).toString('hex'), app, restoredTo, restored },
    };
  }

  private encrypted({ changed }: RestorePlan): Promise<RestorePlan['changed']> {
    return Promise.all(
      changed.map(async ({ stored, document }) => ({
        stored,
        document: { ...document, content: await this.secrets.restored(stored, document) },
      })),
    );
  }
}

function targetOf({ app, at, secrets }: CreateRestore): RestoreTarget {
  return { app, at, secrets: (secrets ?? []).map(({ namespace, path }) => ({ namespace, path })) };
}

function basisOf({ history }: RestorePlan): ReadonlyMap<string, Revision> {
  return new Map([...history.chains.values()].map(({ id, current }) => [currentKey(id), current.revision]));
}

function withRecord(also: PlannedPolicy['also'], emergency: Emergency): ReleaseRequest['also'] {
  return async (numbers, clearance) => {
    const { conditions, operations } = await also(numbers, clearance);
    const releases = [...numbers].map(([name, number]) => ({
      ...parseRef(name),
      release: number.toString(),
    }));
    return { conditions, operations: [...operations, ...emergencyWrites({ ...emergency, releases })] };
  };
}
