import {
  CenterError,
  type CreateTrial,
  type Scope,
  type Trial,
  type TriedDraft,
  judgeInstance,
} from '@conclave/center-api';
import {
  decodeTrial,
  draftKey,
  formatRef,
  parseRef,
  refText,
  trialKey,
  type TrialRow,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { viewFilter } from '../../fleet/instance/report-messages.js';
import { type TakenRelease } from '../../fleet/instance/taken-releases.js';
import { documentsPerRelease } from '../../pipeline/publishing/publisher.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { planRelease } from '../direct/planned-release.js';
import { TrialEndings } from './trial-endings.js';
import { TrialLeases } from './trial-leases.js';
import { type StartedTrial, TrialStarts } from './trial-starts.js';

/** A trial ends after this time, so a forgotten one does no harm. */
const trialMs = 10 * 60_000;

/** Lets one instance run drafts before they are released. */
@Injectable()
export class TrialService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly rows: LiveRows,
    private readonly instances: Instances,
    private readonly starts: TrialStarts,
    private readonly endings: TrialEndings,
    private readonly leases: TrialLeases,
    private readonly pipeline: ReleasePipeline,
    private readonly publics: PublicNamespaces,
  ) {}

  /** The running trials. */
  async list(principal: Principal, env: string): Promise<readonly Trial[]> {
    principal.checkAnyRole();
    const trials = ofKind(await this.rows.read('trials'), 'trial').filter(
      ({ key, row }) => key.env === env && principal.may('viewer', { env, app: row.app }),
    );
    return Promise.all(trials.map(({ key, row }) => this.shown(principal, env, key.trial, row)));
  }

  /**
   * Starts a trial on one instance, with the drafts that the instance uses. It replaces an earlier trial of
   * the same user there.
   *
   * @throws CenterError (rejects): `not-found` for an instance that is not running; `conflict` when another
   * user tries one of the namespaces there, or when something has changed since the author looked; `invalid`
   * for drafts that cannot be tried.
   */
  async start(principal: Principal, create: CreateTrial): Promise<Trial> {
    const { env, documents } = create;
    if (documents.length === 0 || documents.length > documentsPerRelease) {
      throw invalid(
        `${documents.length} namespaces cannot be tried at once: name 1 to ${documentsPerRelease}`,
      );
    }
    this.pipeline.authorize(principal, env, documents);
    return this.writer.retry('these namespaces', async () => {
      const planned = await Promise.all(documents.map((document) => planRelease(this.client, env, document)));
      const drafts = planned.map(({ stored, document }) => {
        if (document === undefined)
          throw invalid(`${refText(stored.id)} has no changes to try; edit its draft first`);
        return document;
      });
      // An invalid draft is reported even if the instance would not use it.
      await this.pipeline.validate({ kind: 'trial', caller: principal, env, documents: drafts });
      const started = await this.attempt(create, await this.takenBy(principal, create, drafts), principal);
      return started && this.shown(principal, env, started.trial, started.row);
    });
  }

  /** @throws CenterError `not-found` (rejects) when the trial has already ended. */
  async takeBack(principal: Principal, env: string, trial: string): Promise<void> {
    const stored = await this.client.kv.get(trialKey(env, trial));
    principal.check('releaser', [{}]);
    const row = stored === null ? undefined : decodeTrial(stored.text);
    const drafts = [...(row?.drafts.keys() ?? [])].map((name) => ({ env, ...parseRef(name) }));
    // A trial that the caller cannot view gets the same response as one that does not exist.
    if (row !== undefined && [{ env, app: row.app }, ...drafts].some((id) => principal.may('viewer', id))) {
      principal.check('releaser', drafts);
      if (await this.endings.end(env, trial, principal.actor, 'taken-back')) return;
    }
    const message = 'this trial has already ended: the instance runs the current release';
    throw new CenterError({ code: 'not-found', message });
  }

  private async attempt(
    create: CreateTrial,
    documents: readonly DocumentToRelease[],
    caller: Principal,
  ): Promise<StartedTrial | undefined> {
    const { starts, leases } = this;
    const { env, app, instance } = create;
    const target = { app, instance };
    const admission = await this.pipeline.admit({ kind: 'trial', caller, env, documents, target });
    const lease = await leases.grant();
    try {
      const started = await starts.start(create, documents, caller.actor, trialMs, lease.id, admission);
      if (started === undefined) await lease.revoke();
      else leases.keep(create.env, started, lease);
      return started;
    } catch (error) {
      // Revoking the lease deletes everything that may have been written.
      await lease.revoke();
      throw error;
    }
  }

  /** The drafts that the instance uses, or would use together with these drafts. */
  private async takenBy(
    principal: Principal,
    { env, app, instance }: CreateTrial,
    drafts: readonly DocumentToRelease[],
  ): Promise<readonly DocumentToRelease[]> {
    const taken = await this.instances.taken({ env, app, instance });
    const isTaken = ({ id }: Pick<DocumentToRelease, 'id'>): boolean => taken?.has(formatRef(id)) === true;
    const canView = (scope: Scope): boolean => principal.may('viewer', { env, ...scope });
    // Another team's instance is revealed only if it reads one of the caller's namespaces.
    if (taken === undefined || !(canView({ app }) || drafts.some(isTaken))) {
      const message = `no instance '${instance}' of ${app} runs in '${env}'; nothing was changed; check the list of instances`;
      throw new CenterError({ code: 'not-found', message, field: 'instance' });
    }
    if ([...taken.values()].some(({ state }) => state === 'unknown'))
      throw invalid(`${instance} is unsupported: upgrade its @conclave/client, or choose another instance`);
    const below = new Set(drafts.filter(isTaken).flatMap((draft) => draft.extends.map(formatRef)));
    const there = drafts.filter((draft) => isTaken(draft) || below.has(formatRef(draft.id)));
    if (there.length === 0) {
      const read = [...taken.keys()].map(parseRef).filter(canView).map(refText).join(', ');
      throw invalid(`${instance} reads none of these namespaces${read === '' ? '' : `; it reads ${read}`}`);
    }
    const takers = await this.instances.readers(
      env,
      there.map(({ id }) => id),
    );
    const namesake = takers
      .map(({ id }) => id)
      .find((other) => other.instance === instance && other.app !== app);
    if (namesake !== undefined) {
      const remedy = 'give each its own config.instanceId';
      const owner = canView({ app: namesake.app }) ? namesake.app : 'another app';
      throw invalid(
        `an instance of ${owner} is also named ${instance}, and would apply the draft: ${remedy}`,
      );
    }
    return there;
  }

  private async shown(principal: Principal, env: string, id: string, row: TrialRow): Promise<Trial> {
    const { app, instance, drafts, by, startedAt, until } = row;
    const canView = viewFilter(principal, env, await this.publics.read());
    const taken = await this.instances.taken({ env, app, instance }, canView);
    const visible = [...drafts].filter(([name]) => principal.may('viewer', { env, ...parseRef(name) }));
    const saved = await this.rows.view('drafts');
    const documents = visible.map(([name, draft]): TriedDraft => {
      const ref = parseRef(name);
      // A view from before the draft was saved cannot show a later change.
      const isOutdated =
        saved.revision >= draft && saved.entries.get(draftKey({ env, ...ref }))?.modRevision !== draft;
      return {
        ...ref,
        draft: draft.toString(),
        ...(isOutdated && { isOutdated }),
        ...stateOf(id, taken?.get(name)),
      };
    });
    return { id, env, app, instance, documents, by, startedAt, until };
  }
}

function stateOf(
  trial: string,
  taken: TakenRelease | undefined,
): Pick<TriedDraft, 'state' | 'checks' | 'error' | 'awaitsRestart'> {
  // The last report may be from before the trial.
  if (taken?.trial !== trial || taken.state === 'missing') return { state: 'pending' };
  const { outcome, error = outcome?.reason, awaitsRestart } = taken;
  const judged = judgeInstance(taken).state;
  if (judged === 'pending') return { state: judged };
  const state = judged === 'failed' ? 'rejected' : taken.state;
  const checks = judged === 'working' ? outcome?.checks : undefined;
  return {
    state,
    ...(checks && { checks }),
    ...(error === undefined ? {} : { error }),
    ...(awaitsRestart && { awaitsRestart }),
  };
}

function invalid(what: string): CenterError {
  return new CenterError({ code: 'invalid', message: `${what}; nothing was changed` });
}
