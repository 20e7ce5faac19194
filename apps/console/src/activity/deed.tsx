import { type ActivityEntry } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactNode } from 'react';
import { ApprovalAction, isApprovalAction } from '../approval/approval-links.js';
import { isLifecycleAction, LifecycleAction } from '../lifecycle/lifecycle-action.js';
import { isRolloutAction, RolloutAction } from '../rollout/rollout-links.js';
import { sharingSentence } from '../sharing/sharing-sentence.js';
import { isSecretAction, SecretAuditLine } from '../secrets/secret-audit-line.js';
import { CoordinationAction, coordinationActions } from '../coordination/coordination-action.js';
import { useTexts } from '../texts/texts.js';
import { TrialDeed } from '../trial/trial-deed.js';
import { isAccessAction } from '../users/access-actions.js';
import { AccessActionLine } from '../users/access-action-line.js';
import { isWebhookAction, WebhookAction } from '../webhooks/webhook-links.js';

const known = [
  'action_released',
  'action_preflight-overridden',
  'action_preflight-acknowledged',
  'action_draft-discarded',
  'action_app-created',
  'action_env-created',
  'action_namespace-created',
  'action_namespace-changed',
  'action_app-changed',
  'action_env-changed',
  'action_env-protected',
  'action_env-unprotected',
] as const;

/**
 * Shows an action without releases, or one whose releases are no longer kept. It links to the changed object.
 */
export function Deed({ env, entry }: { readonly env: string; readonly entry: ActivityEntry }) {
  const { say } = useTexts();
  const { action, app, namespace, instance } = entry;
  if (isSecretAction(action)) return <SecretAuditLine entry={entry} />;
  if (isLifecycleAction(action)) return <LifecycleAction entry={entry} />;
  if (isApprovalAction(action)) return <ApprovalAction action={action} entry={entry} />;
  if (isRolloutAction(action)) return <RolloutAction env={env} entry={entry} />;
  if (isAccessAction(action)) return <AccessActionLine action={action} entry={entry} />;
  const onLocks = coordinationActions.find((each) => each === action);
  if (onLocks !== undefined) return <CoordinationAction env={env} action={onLocks} entry={entry} />;
  if (isWebhookAction(action)) return <WebhookAction action={action} entry={entry} />;
  const names = (entry.namespaces ?? [{ app, namespace }]).map((ref) =>
    [ref.app, ref.namespace].filter((part) => part !== undefined).join(' / '),
  );
  const name = names.join(say('comma')) || (entry.env ?? '');
  const key =
    action === 'rolled-back' ? 'rolledBackPruned' : known.find((each) => each === `action_${action}`);
  return (
    <div className="cut">
      <Target env={entry.env ?? env} entry={entry}>
        {instance !== undefined ? (
          <TrialDeed entry={entry} />
        ) : key === undefined ? (
          (sharingSentence(say, entry) ?? `${action} ${name}`)
        ) : (
          say(key, { name })
        )}
      </Target>
    </div>
  );
}

function Target({
  env,
  entry: { action, app, namespace, instance },
  children,
}: {
  readonly env: string;
  readonly entry: ActivityEntry;
  readonly children: ReactNode;
}) {
  if (app === undefined) {
    return (
      <Link to="/$env" params={{ env }} data-line>
        {children}
      </Link>
    );
  }
  if (instance !== undefined) {
    return (
      <Link to="/$env/-/instances" params={{ env }} search={{ open: `${app}/${instance}` }} data-line>
        {children}
      </Link>
    );
  }
  if (namespace === undefined) {
    return (
      <Link to="/$env/$app" params={{ env, app }} data-line>
        {children}
      </Link>
    );
  }
  const search = action === 'namespace-changed' ? { view: 'settings' as const } : {};
  return (
    <Link to="/$env/$app/$namespace" params={{ env, app, namespace }} search={search} data-line>
      {children}
    </Link>
  );
}
