import {
  CenterError,
  completePlan,
  type CreateRollout,
  isRequestSignal,
  type PreviewRollout,
  type PromoteRollout,
  type Rollout,
  type RolloutPreview,
} from '@conclave/center-api';
import { op } from '@conclave/client';
import { refText } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { namedOptions } from '../../pipeline/preflight/preflight-result.js';
import { requestPreflight } from '../../pipeline/publishing/preflight-request.js';
import { checkNamespaceList } from '../../pipeline/publishing/publisher.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { replanOnConflict } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { findByIdPrefix } from '../../platform/dto/id-prefix.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { planRelease } from '../direct/planned-release.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { Readers } from './readers.js';
import { auditOfRollout } from './rollout-audit.js';
import { RolloutEndings } from './rollout-endings.js';
import {
  activeKey,
  encodeRollout,
  namespacesOf,
  type RolloutProgress,
  type RolloutRow,
  type StoredRollout,
} from './rollout-row.js';
import { isUnchanged, resultRetentionMs, RolloutRows } from './rollout-rows.js';
import { type ChangedDraft, RolloutStarts } from './rollout-starts.js';
import { RolloutSteps } from './rollout-steps.js';
import { canView, previewOf, rolloutView } from './rollout-view.js';
import { RolloutViews } from './rollout-views.js';

type RolloutName = Pick<RolloutRow, 'env' | 'id'>;

/** Starts, shows and controls gray releases and staged rollouts. */
@Injectable()
export class RolloutService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly rollouts: RolloutRows,
    private readonly starts: RolloutStarts,
    private readonly steps: RolloutSteps,
    private readonly endings: RolloutEndings,
    private readonly frozen: FrozenDrafts,
    private readonly views: RolloutViews,
    private readonly instances: Instances,
    private readonly pipeline: ReleasePipeline,
    private readonly clock: CenterClock,
    private readonly publics: PublicNamespaces,
  ) {}

  async list(principal: Principal, env: string): Promise<readonly Rollout[]> {
    principal.checkAnyRole();
    const withFrozen = new Set(await this.frozen.ids(env));
    const rows = await this.rollouts.list(
      env,
      (row) => canView(principal, row) && (withFrozen.has(row.id) || this.isRecent(row)),
    );
    const publics = await this.publics.read();
    return Promise.all(
      rows.map(async (row) =>
        row.end === undefined || withFrozen.has(row.id)
          ? this.views.summary(principal, row)
          : rolloutView(principal, row, publics, []),
      ),
    );
  }

  /** @throws CenterError `not-found` (rejects), also for a rollout that the caller cannot view. */
  async get(principal: Principal, name: RolloutName): Promise<Rollout> {
    return this.views.detail(principal, (await this.find(principal, name)).row);
  }

  async preview(
    principal: Principal,
    { env, documents: refs, plan: given, preflight }: PreviewRollout,
  ): Promise<RolloutPreview> {
    principal.check(
      'viewer',
      refs.map(({ app, namespace }) => ({ env, app, namespace })),
    );
    checkNamespaceList(refs);
    const plan = completePlan(given);
    const documents = refs.map((ref) => ({ ...ref, release: '', sha256: '' }));
    const readers = new Readers({ id: '', plan, documents, overrides: { preflight } }).of(
      await this.instances.readers(env, refs),
    );
    return previewOf(principal, { env, plan }, readers);
  }

  /**
   * Starts a rollout of the drafts that changed.
   *
   * @throws CenterError (rejects): `conflict` when a namespace is in a rollout or has changed since the author
   * looked; `invalid` for a bad or oversized plan; the errors of the pipeline's checks.
   */
  async start(principal: Principal, create: CreateRollout): Promise<Rollout> {
    const { env, allowMissingKeys, expectErrors } = create;
    await this.pipeline.authorizeRequest(principal, env, create.documents);
    const plan = completePlan(create.plan);
    const {
      request: preflight,
      response: checked,
      namedGroups,
    } = requestPreflight({
      preflight: { ...create.preflight, block: true },
    });
    return this.writer.retry('these namespaces', async () => {
      await this.starts.checkNoRollout(
        create.documents.map(({ app, namespace }) => ({ env, app, namespace })),
      );
      const drafts = await this.changedDrafts(create);
      const documents = drafts.map(({ document }) => document);
      const request = {
        env,
        drafts,
        plan,
        comment: create.comment ?? '',
        by: principal.actor,
        overrides: { preflight: create.preflight, allowMissingKeys },
        expectErrors,
      };
      const proposal = {
        kind: 'rollout',
        caller: principal,
        env,
        documents,
        plan,
        preflight,
        allowMissingKeys,
        expectErrors,
        includeOthers: create.includeOthers,
        comment: request.comment,
      } as const;
      const row = await this.starts
        .start(request, async () => {
          const admission = await this.pipeline.admit(proposal);
          const groups = namedGroups();
          const acknowledged = admission.acknowledged ?? namedOptions(proposal, groups)?.acknowledge;
          return { ...admission, groups, acknowledged };
        })
        .catch(replanOnConflict);
      return row && { ...(await this.views.detail(principal, row)), ...checked };
    });
  }

  pause(principal: Principal, name: RolloutName): Promise<Rollout> {
    return this.control(principal, name, undefined, (stored) => this.setPaused(principal, stored, true));
  }

  resume(principal: Principal, name: RolloutName): Promise<Rollout> {
    return this.control(principal, name, undefined, (stored) => this.setPaused(principal, stored, false));
  }

  promote(principal: Principal, name: RolloutName, overrides: PromoteRollout = {}): Promise<Rollout> {
    return this.control(principal, name, 'promoted', async (stored) => {
      // The driver may not have noticed a hotfix yet.
      if ((await this.steps.intactGray(stored.row)) !== undefined)
        return this.endings.promote(stored, principal, principal.actor, { overrides });
      await this.endings.abort(stored, { code: 'superseded' }, principal.actor);
      return false;
    });
  }

  /** Waits for the second step too, so that the caller finds the changes in the draft. */
  async abort(principal: Principal, name: RolloutName): Promise<Rollout> {
    const reason = { code: 'user', by: principal.actor.name } as const;
    await this.control(principal, name, 'aborted', (stored) =>
      this.endings.abort(stored, reason, principal.actor),
    );
    const { row } = await this.find(principal, name);
    await this.frozen.restore(row);
    return this.views.detail(principal, row);
  }

  /** @param goal the end that makes the request a repetition, which succeeds. */
  private control(
    principal: Principal,
    name: RolloutName,
    goal: 'promoted' | 'aborted' | undefined,
    change: (stored: StoredRollout) => Promise<boolean>,
  ): Promise<Rollout> {
    return this.writer.retry(`rollout ${name.id}`, async () => {
      const stored = await this.find(principal, name);
      const { row } = stored;
      checkReleaser(principal, row);
      if (row.end === undefined) return (await change(stored)) ? this.get(principal, row) : undefined;
      if (row.end.state === goal) return this.views.detail(principal, row);
      const remedy =
        row.end.state === 'promoted'
          ? 'to undo it, roll back the release'
          : 'its changes return to the draft';
      const message = `rollout ${row.id} was already ${row.end.state}; nothing was changed; ${remedy}`;
      throw new CenterError({ code: 'conflict', message });
    });
  }

  private async setPaused({ actor }: Principal, stored: StoredRollout, isPaused: boolean): Promise<boolean> {
    const { progress } = stored.row;
    if ((progress.pause !== undefined) === isPaused) return true;
    const change = isPaused
      ? ({ pause: { code: 'user', by: actor.name } } as const)
      : {
          pause: undefined,
          replacements: 0,
          stoppedReplacements: undefined,
          stoppedApps: undefined,
          unexplainedExits: undefined,
          requests: acceptingPause(progress),
        };
    const row = { ...stored.row, progress: { ...progress, ...change } };
    const event = isPaused
      ? ({ action: 'rollout-paused', reason: 'user' } as const)
      : ({ action: 'rollout-resumed' } as const);
    return (
      (await this.writer.commit(
        [isUnchanged(stored)],
        [op.put(activeKey(row), encodeRollout(row)), auditOfRollout(row, event, actor)],
      )) !== undefined
    );
  }

  private async changedDrafts({ env, documents }: CreateRollout): Promise<readonly ChangedDraft[]> {
    if (documents.some(({ without }) => (without?.length ?? 0) > 0)) {
      const message =
        'a rollout takes whole drafts; nothing was changed; undo the changes that you want to leave out';
      throw new CenterError({ code: 'invalid', field: 'without', message });
    }
    const planned = await Promise.all(documents.map((document) => planRelease(this.client, env, document)));
    const unknown = planned.find(
      ({ stored }) => stored.declared === undefined && stored.current === undefined,
    );
    if (unknown !== undefined) {
      const message = `namespace '${refText(unknown.stored.id)}' does not exist; nothing was changed; check the name`;
      throw new CenterError({ code: 'invalid', reason: 'unknown-name', message });
    }
    const drafts = planned.flatMap(({ stored, document }) =>
      document === undefined ? [] : [{ stored, document }],
    );
    if (drafts.length > 0) return drafts;
    const message = `no changes in ${documents.map(refText).join(', ')} in '${env}': there is nothing to roll out`;
    throw new CenterError({ code: 'invalid', reason: 'nothing-to-release', message });
  }

  private async find(principal: Principal, name: RolloutName): Promise<StoredRollout> {
    principal.checkAnyRole();
    const stored = await this.rollouts.get(name);
    if (stored !== undefined && canView(principal, stored.row)) {
      if (this.isRecent(stored.row) || (await this.frozen.ids(name.env)).includes(name.id)) return stored;
    }
    const listed = findByIdPrefix(await this.list(principal, name.env), name.id);
    const completed = listed && (await this.rollouts.get(listed));
    if (completed !== undefined) return completed;
    const message = `there is no rollout '${name.id}' in '${name.env}'; to list rollouts, run: conclave config rollout list`;
    throw new CenterError({ code: 'not-found', message });
  }

  private isRecent({ end }: RolloutRow): boolean {
    return this.clock.wall() - (end?.at ?? Infinity) < resultRetentionMs;
  }
}

/** Resuming accepts the signal that caused the pause, for the rest of the rollout. */
function acceptingPause({ pause, requests }: RolloutProgress): RolloutProgress['requests'] {
  if (pause === undefined || !(isRequestSignal(pause.code) || pause.code === 'no-counts')) return requests;
  return { ...requests, accepted: [...(requests?.accepted ?? []), pause.code] };
}

function checkReleaser(principal: Principal, row: RolloutRow): void {
  const ids = namespacesOf(row);
  if (ids.every((id) => principal.may('viewer', id))) return principal.check('releaser', ids);
  const message = `rollout ${row.id} includes namespaces that you cannot view; nothing was changed; ask ${row.by.name}, who started it`;
  throw new CenterError({ code: 'forbidden', message });
}
