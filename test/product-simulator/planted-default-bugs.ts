import { CenterError } from '@conclave/center-api';
import { DraftSecrets } from '../../apps/center/src/editing/draft/draft-secrets.js';
import { PreflightCheck } from '../../apps/center/src/pipeline/preflight/preflight-check.js';
import { ApprovalGate } from '../../apps/center/src/pipeline/protection/approval-gate.js';
import { ReleasePolicies } from '../../apps/center/src/release/direct/release-policies.js';
import { RollbackService } from '../../apps/center/src/release/direct/rollback.service.js';
import { script, type Step } from './operations/script.js';
import { type PlantedBug } from './planted-bug.js';
import { decides } from './planted-outcome-bugs.js';
import { nameOf, production } from './world/cast.js';
import { wrap } from './wrap-method.js';

const inDev = { env: 'dev', name: 'blog/db' };
const inProduction = { env: production, name: 'blog/db' };

const setNote: Step = ['set-note', { path: 'note', value: 'changed' }];
const startReplicas: Step = [
  'start-replicas',
  { count: 2, immune: 0, startMs: 2_000, stopMs: 100, handlerMs: 10, restartMs: 2_000, keepsId: true },
];

/** Each bug removes a protection that a team gets without any flag or setting. */
export const defaultBugs: readonly PlantedBug[] = [
  {
    name: 'rejection-needs-enforcement',
    signature: 'rejection/rejected-release',
    seed: 1,
    operations: script(
      inDev,
      ['start', { count: 1 }],
      ['wait', { seconds: 2 }],
      ['set-invalid', { path: 'size', value: 'large' }],
      ['release'],
    ),
    center: ({ app }, { model }) =>
      wrap(app.get(PreflightCheck), 'check', (check, candidate) =>
        model.isEnforced(candidate.proposal.env) ? check(candidate) : Promise.resolve(),
      ),
  },
  {
    name: 'new-secret-is-not-recognized',
    signature: 'secrets/cleartext-in-store',
    seed: 1,
    operations: script(inDev, ['set-token-without-choice']),
    center: ({ app }) =>
      wrap(app.get(DraftSecrets), 'protect', (protect, change) =>
        protect({ ...change, cleartextPaths: ['apiToken'] }),
      ),
  },
  {
    name: 'second-rollback-redoes',
    signature: 'undone/unnamed-redo',
    seed: 1,
    operations: script(inDev, setNote, ['release'], ['rollback'], ['rollback']),
    center: ({ app }, { model }) =>
      wrap(app.get(RollbackService), 'rollback', (rollback, principal, create, conclusion) =>
        rollback(principal, create, conclusion).catch((error: unknown) => {
          if (!(error instanceof CenterError) || error.reason !== 'redo') throw error;
          const to = model.releases({ env: create.env, name: nameOf(create) }).at(-2)!.release;
          return rollback(principal, { ...create, to }, conclusion);
        }),
      ),
  },
  {
    name: 'undo-of-emergency-needs-no-approval',
    signature: 'two-people/unapproved-redo',
    seed: 1,
    operations: script(
      inProduction,
      setNote,
      ['release'],
      ['restore', { back: 1, emergency: 'an outage' }],
      ['rollback', { back: 1 }],
    ),
    center: ({ app }) =>
      wrap(app.get(ApprovalGate), 'clear', (clear, candidate) => {
        const { kind, restore } = candidate.proposal;
        return kind === 'rollback' && restore === undefined
          ? Promise.resolve({ operations: [] })
          : clear(candidate);
      }),
  },
  {
    name: 'abort-by-user-withholds-nothing',
    signature: 'harm/aborted-value-released',
    seed: 1,
    operations: script(
      inDev,
      ['start', { count: 2 }],
      setNote,
      ['rollout', { steps: ['1'], bake: 30 }],
      ['abort'],
      ['wait', { seconds: 2 }],
      ['release'],
    ),
    center: ({ releases }) =>
      wrap(releases, 'release', (release, principal, create, ...rest) =>
        release(principal, { ...create, includeAborted: true }, ...rest),
      ),
  },
  {
    name: 'verdict-needs-policy',
    signature: 'verdicts/no-verdict',
    seed: 1,
    operations: script(inDev, startReplicas, ['release-harmless', { mode: 'harmless' }]),
    center: ({ app }) =>
      wrap(app.get(ReleasePolicies), 'plan', async (plan, proposal, replaced) => {
        const planned = await plan(proposal, replaced);
        const also = () => Promise.resolve({ conditions: [], operations: [] });
        return proposal.policy === undefined ? { ...planned, also } : planned;
      }),
  },
  {
    name: 'production-needs-flag',
    signature: 'verdicts/rollback-missing',
    seed: 1,
    operations: script(
      inProduction,
      startReplicas,
      ['wait', { seconds: 20 }],
      ['release-harmful', { mode: 'unhealthy-after-0s' }],
      ['await-verdict'],
    ),
    center: decides(({ row }) => row.policy.rollBack === 'default' && { row, toRollBack: [] }),
  },
];
