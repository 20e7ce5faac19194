import { CenterError, type Verdict, type VerdictResponse, type WorkFinding } from '@conclave/center-api';
import { formatRef, type NamespaceId, type NamespaceRef, refText } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { viewFilter } from '../../fleet/instance/report-messages.js';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type StoredVerdict } from '../../fleet/verdict/verdict-row.js';
import { afterVerdictOf, VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { type Principal } from '../../platform/access/principal.js';
import { readNamespace, readRelease } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { appView, findingView } from '../evidence/requests-view.js';
import { bakedMs } from './bake.js';
import { shownEvidence } from './grouped-findings.js';
import { workEffect } from './release-work.js';

/** The verdicts that a caller can view. */
@Injectable()
export class VerdictService {
  constructor(
    private readonly client: StoreClient,
    private readonly verdicts: VerdictRows,
    private readonly publics: PublicNamespaces,
  ) {}

  /**
   * @param number default: the current release, or the one whose automatic rollback that is.
   * @throws CenterError `not-found` (rejects).
   */
  async read(principal: Principal, id: NamespaceId, number?: bigint): Promise<VerdictResponse> {
    principal.check('viewer', [id]);
    const current = (await readNamespace(this.client, id)).current?.release;
    const head =
      number === undefined || number === current?.number
        ? current
        : await readRelease(this.client, id, number);
    if (head === undefined && number !== undefined) {
      const message = `release ${number} of ${refText(id)} in ${id.env} does not exist, or is no longer retained`;
      throw new CenterError({ code: 'not-found', message });
    }
    const undone =
      number === undefined && head?.restores !== undefined
        ? await readRelease(this.client, id, head.basedOn)
        : undefined;
    const [own, earlier] = await this.verdicts.of(
      [head, undone].flatMap((each) => (each ? { id, head: each } : [])),
    );
    const isItsRollback = earlier?.row.rollback?.documents.some((each) => formatRef(each) === formatRef(id));
    const stored = own ?? (isItsRollback === true ? earlier : undefined);
    if (stored === undefined) return {};
    const successor = head === current ? undefined : await readRelease(this.client, id, head!.number + 1n);
    const afterVerdict = afterVerdictOf(stored.row, successor);
    return { verdict: { ...(await this.shown(principal, stored)), afterVerdict } };
  }

  private async shown(principal: Principal, { row, createRevision }: StoredVerdict): Promise<Verdict> {
    const { env, state, policy, observedMs, concludedAt, notRolledBack, bake, requests, laterFailure } = row;
    const isViewed = ({ app, namespace }: NamespaceRef): boolean =>
      principal.may('viewer', { env, app, namespace });
    const scope = {
      isNamed: (app: string) => principal.may('viewer', { env, app }),
      canView: viewFilter(principal, env, await this.publics.read()),
    };
    const documents = row.documents
      .filter(isViewed)
      .map(({ app, namespace, release, unsupported, evidence }) => ({
        app,
        namespace,
        release,
        unsupported,
        evidence: shownEvidence(evidence, scope),
      }));
    const rollback = row.rollback && {
      isUnproven: row.rollback.isUnproven,
      revision: String(createRevision),
      documents: row.rollback.documents.filter(isViewed),
      movedOn: row.rollback.movedOn.filter(isViewed),
      skipped: row.rollback.skipped.filter(isViewed),
    };
    const shownFindings = (findings: readonly StoredFinding[] = []): readonly WorkFinding[] =>
      findings.map((each) => ({ ...findingView(each, scope.isNamed), effect: workEffect(row, each) }));
    return {
      env,
      state,
      policy,
      documents,
      observedMs,
      concludedAt,
      rollback,
      notRolledBack,
      mayBeIntended: row.mayBeIntended,
      cleared: row.cleared,
      bake: bake && { ms: bake.ms, bakedMs: Math.min(bake.ms, bakedMs(row)) },
      expectErrors: row.expectErrors,
      work: requests?.apps && {
        apps: requests.apps.filter(({ app }) => scope.isNamed(app)).map(appView),
        findings: shownFindings(requests.findings),
      },
      recovery: row.recovery,
      laterFailure: laterFailure && {
        at: laterFailure.at,
        evidence: shownEvidence(laterFailure.evidence, scope),
        findings: shownFindings(laterFailure.findings),
        firstRun: laterFailure.firstRun && {
          startedWith: laterFailure.firstRun.startedWith.filter(isViewed),
        },
      },
    };
  }
}
