import { type Instance } from '@conclave/center-api';
import { WebhookSender } from '../../apps/center/src/activity/webhook/webhook-sender.js';
import { DraftService } from '../../apps/center/src/editing/draft/draft.service.js';
import { DataKeyService } from '../../apps/center/src/editing/secret/data-key.service.js';
import { SecretService } from '../../apps/center/src/editing/secret/secret.service.js';
import { ApprovalGate } from '../../apps/center/src/pipeline/protection/approval-gate.js';
import { PreflightCheck } from '../../apps/center/src/pipeline/preflight/preflight-check.js';
import { TokenService } from '../../apps/center/src/identity/token/token.service.js';
import { UsersService } from '../../apps/center/src/identity/users/users.service.js';
import { LinkedAccounts } from '../../apps/center/src/platform/access/linked-accounts.js';
import { Principal } from '../../apps/center/src/platform/access/principal.js';
import { FleetRows } from '../../apps/center/src/fleet/instance/fleet-rows.js';
import { EmergencyService } from '../../apps/center/src/release/restore/emergency.service.js';
import { RestorePlanner } from '../../apps/center/src/release/restore/restore-planner.js';
import { ReleaseRows } from '../../apps/center/src/release/timeline/release-rows.js';
import { FrozenDrafts } from '../../apps/center/src/release/rollout/frozen-drafts.js';
import { RolloutEndings } from '../../apps/center/src/release/rollout/rollout-endings.js';
import {
  decodeRequest,
  requestKey,
  type Terms,
} from '../../apps/center/src/pipeline/protection/request-row.js';
import { type Candidate } from '../../apps/center/src/pipeline/publishing/candidate.js';
import { EffectiveSecrets } from '../../apps/center/src/release/restore/effective-secrets.js';
import { type RolloutRow } from '../../apps/center/src/release/rollout/rollout-row.js';
import { RolloutStarts } from '../../apps/center/src/release/rollout/rollout-starts.js';
import { type TestCenter } from '../../apps/center/src/testing/test-center.js';
import { type PlantedBug } from './planted-bug.js';
import { defaultBugs } from './planted-default-bugs.js';
import { outcomeBugs } from './planted-outcome-bugs.js';
import { nameOf } from './world/cast.js';
import { wrap } from './wrap-method.js';

/** The SDK does not export its class for restart-only keys. */
interface StartupValues {
  withheld(name: string, view: object): readonly { readonly isGray: boolean }[];
  changedPaths(): readonly string[];
}

function startupOf(config: object): StartupValues {
  return Reflect.get(config, 'startup') as StartupValues;
}

interface CohortSelector {
  withFirstCohort(row: RolloutRow, ...others: unknown[]): Promise<unknown>;
}

interface RequestFinder {
  find(candidate: Candidate, terms: Terms): Promise<object>;
}

/** The first step selects one instance more than its count, and the stored plan does not show that. */
function selectAnotherCanary({ app }: TestCenter): void {
  wrap(app.get<unknown, CohortSelector>(RolloutStarts), 'withFirstCohort', (select, row, ...others) => {
    const [first, ...rest] = row.plan.steps;
    const steps = [first.endsWith('%') ? first : String(Number(first) + 1), ...rest];
    return select({ ...row, plan: { ...row.plan, steps } }, ...others);
  });
}

/** A restore then keeps only the secrets of each namespace's own document. */
function ignoreInheritedSecrets({ app }: TestCenter): void {
  const { prototype } = EffectiveSecrets;
  const originals = Object.getOwnPropertyDescriptors(prototype);
  wrap(app.get(RestorePlanner), 'plan', (plan, ...args) => {
    // The planner creates these objects itself, and other runs share their class.
    Object.assign(prototype, { changedBy: () => Promise.resolve([]), isReplacedBy: () => false });
    return plan(...args).finally(() => Object.defineProperties(prototype, originals));
  });
}

/** At least one bug for each invariant. */
export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'abort-leaves-a-namespace',
    signature: 'values/gray-outlives-rollout',
    seed: 3914,
    operations: 8,
    center: ({ app }) =>
      wrap(app.get(RolloutEndings), 'abort', (abort, stored, ...rest) =>
        abort({ ...stored, row: { ...stored.row, documents: stored.row.documents.slice(0, 1) } }, ...rest),
      ),
  },
  {
    name: 'rotation-deletes-key-copies',
    signature: 'start/start-fails',
    seed: 11137,
    operations: 6,
    center: ({ app }, world) =>
      wrap(app.get(DataKeyService), 'rotate', async (rotate, principal, id) => {
        const rotated = await rotate(principal, id);
        await world.root.kv.delete(`/conclave/config/${id.env}/${id.app}/_center/keys/`, { prefix: true });
        return rotated;
      }),
  },
  {
    name: 'history-omits-a-change',
    signature: 'review/change-hidden',
    seed: 490,
    operations: 7,
    center: ({ history }) =>
      wrap(history, 'release', async (release, ...args) => {
        const detail = await release(...args);
        return { ...detail, changes: detail.changes.slice(1) };
      }),
  },
  {
    name: 'waiting-message-dropped',
    signature: 'review/webhook-misses-change',
    seed: 7,
    operations: 140,
    center: ({ app }, { time }) => {
      let sentAt = -Infinity;
      wrap(app.get(WebhookSender), 'post', (post, ...args) => {
        const hasWaited = time.now - sentAt < 2_000;
        sentAt = time.now;
        return hasWaited ? Promise.resolve({ delivered: true, status: 200 }) : post(...args);
      });
    },
  },
  {
    name: 'release-skips-preflight',
    signature: 'rejection/unchecked-release',
    seed: 1005,
    operations: 7,
    center: ({ app }) => wrap(app.get(PreflightCheck), 'check', () => Promise.resolve()),
  },
  {
    name: 'health-checks-ignored',
    signature: 'harm/advanced-while-unhealthy',
    seed: 9605,
    operations: 6,
    client: ({ config }) => wrap(config, 'addHealthCheck', (add) => add(() => true)),
  },
  {
    name: 'one-canary-too-many',
    signature: 'harm/cohort-too-large',
    seed: 7,
    operations: 140,
    center: selectAnotherCanary,
  },
  {
    name: 'gate-approves-everything',
    signature: 'two-people/unapproved-change',
    seed: 80,
    operations: 7,
    center: ({ app }) => wrap(app.get(ApprovalGate), 'clear', () => Promise.resolve({ operations: [] })),
  },
  {
    name: 'approval-ignores-content',
    signature: 'two-people/content-not-approved',
    seed: 346,
    operations: 140,
    center: ({ app }, world) =>
      wrap(app.get<unknown, RequestFinder>(ApprovalGate), 'find', async (find, candidate, terms) => {
        const names = candidate.proposal.documents.map(({ id }) => nameOf(id)).join();
        for (const { id } of world.approvals) {
          const entry = await candidate.reads.get(requestKey({ env: terms.env, id }));
          const row = decodeRequest(entry?.text, 0);
          if (
            row?.state === 'approved' &&
            row.kind === terms.kind &&
            row.documents.map(nameOf).join() === names
          )
            return { id, row, revision: entry!.modRevision };
        }
        return find(candidate, terms);
      }),
  },
  {
    name: 'secret-saved-before-encryption',
    signature: 'secrets/cleartext-in-store',
    seed: 373,
    operations: 5,
    center: ({ app, drafts }) =>
      wrap(app.get(SecretService), 'set', async (set, principal, id, body) => {
        const [{ path, value }] = body.secrets;
        if (value !== undefined)
          await drafts.edit(principal, id, { set: { [path]: value }, cleartext: true });
        return set(principal, id, body);
      }),
  },
  {
    name: 'instances-not-scoped',
    signature: 'teams/foreign-instance-listed',
    seed: 1,
    operations: 5,
    center: ({ instances }) =>
      wrap(instances, 'list', (list, _principal, ...rest) => list(Principal.anybody, ...rest)),
  },
  {
    name: 'instance-list-keeps-ended-instances',
    signature: 'status/ended-instance-listed',
    seed: 4850,
    operations: 7,
    center: ({ instances }) => {
      const seen = new Map<string, Instance>();
      wrap(instances, 'list', async (list, principal, env, ...rest) => {
        const listed = await list(principal, env, ...rest);
        if (principal.user !== 'root') return listed;
        for (const each of listed) seen.set(each.instance, each);
        return [...seen.values()].filter((each) => each.env === env);
      });
    },
  },
  {
    name: 'edit-resets-other-paths',
    signature: 'edits/edit-lost',
    seed: 5997,
    operations: 7,
    center: ({ app }, world) =>
      wrap(app.get(DraftService), 'edit', async (edit, principal, id, body) => {
        await world.root.kv.delete(`/conclave/drafts/${id.env}/${id.app}/${id.namespace}`);
        return edit(principal, id, body);
      }),
  },
  {
    name: 'draft-restore-does-nothing',
    signature: 'work/draft-not-restored',
    seed: 306,
    operations: 6,
    center: ({ app }) => wrap(app.get(FrozenDrafts), 'restore', () => Promise.resolve()),
  },
  {
    name: 'restart-not-reported',
    signature: 'status/wrong-restart-state',
    seed: 145,
    operations: 4,
    client: ({ config }) => wrap(startupOf(config), 'withheld', () => []),
  },
  {
    name: 'canary-needs-no-restart',
    signature: 'harm/advanced-without-restart',
    seed: 3683,
    operations: 4,
    client: ({ config }) => {
      wrap(startupOf(config), 'changedPaths', () => []);
      wrap(startupOf(config), 'withheld', (withheld, ...args) =>
        withheld(...args).map((path) => ({ ...path, isGray: false })),
      );
    },
  },
  {
    name: 'restore-omits-a-namespace',
    signature: 'past/value-not-restored',
    seed: 8386,
    operations: 12,
    center: ({ app }) =>
      wrap(app.get(RestorePlanner), 'plan', async (plan, ...args) => {
        const planned = await plan(...args);
        return { ...planned, changed: planned.changed.slice(1) };
      }),
  },
  {
    name: 'restore-drops-inherited-secret',
    signature: 'past/secret-dropped',
    seed: 579,
    operations: 14,
    center: ignoreInheritedSecrets,
  },
  {
    name: 'restore-revives-inherited-secret',
    signature: 'emergency/older-secret',
    seed: 37471,
    operations: 15,
    center: ignoreInheritedSecrets,
  },
  {
    name: 'timeline-omits-inherited-changes',
    signature: 'past/change-missing',
    seed: 4546,
    operations: 12,
    center: ({ app }) =>
      wrap(app.get(ReleaseRows), 'list', async (list, ...args) =>
        (await list(...args)).filter((row) => !row.isInherited),
      ),
  },
  {
    name: 'emergency-not-listed',
    signature: 'emergency/wrong-list',
    seed: 8386,
    operations: 12,
    center: ({ app }) => wrap(app.get(EmergencyService), 'unreviewed', () => Promise.resolve([])),
  },
  {
    name: 'missing-instances-not-listed',
    signature: 'status/crashed-instance-vanished',
    seed: 1251,
    operations: 7,
    center: ({ app }) => wrap(app.get(FleetRows), 'missing', () => Promise.resolve([])),
  },
  {
    name: 'delegation-ignores-environment',
    signature: 'access/role-beyond-own',
    seed: 25,
    operations: 12,
    center: ({ app }) =>
      wrap(app.get(UsersService), 'grantRole', (grant, { user, grants, isAdministrator, actor }, ...rest) =>
        grant(
          new Principal(
            user,
            grants.map((each) => ({ ...each, env: '*' })),
            isAdministrator,
            actor,
          ),
          ...rest,
        ),
      ),
  },
  {
    name: 'delegated-token-with-extra-keys',
    signature: 'access/token-beyond-own',
    seed: 13,
    operations: 4,
    center: ({ app }) =>
      wrap(app.get(TokenService), 'create', (create, { user, grants }, token) =>
        create(new Principal(user, grants, true), token),
      ),
  },
  {
    name: 'links-ignored',
    signature: 'access/linked-approval',
    seed: 12,
    operations: 12,
    center: ({ app }) =>
      wrap(app.get(LinkedAccounts), 'isAmong', (_, user, names) => Promise.resolve(names.includes(user))),
  },
  {
    name: 'connects-before-approval',
    signature: 'two-people/connection-without-approval',
    seed: 18,
    operations: 30,
    center: ({ app }) => {
      const preflight = app.get(PreflightCheck);
      wrap(preflight, 'check', async (check, candidate) => {
        await check(candidate);
        await preflight.connectIfCleared(candidate, { operations: [], approval: { request: 'assumed' } });
      });
    },
  },
  ...defaultBugs,
  ...outcomeBugs,
];
