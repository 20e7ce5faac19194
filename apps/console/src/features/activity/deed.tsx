import { type ActivityEntry, auditActions, type VerdictState } from '@conclave/center-api';
import { parseRef } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactNode } from 'react';
import { ApprovalAction, isApprovalAction } from '../approval/approval-links.js';
import { isLifecycleAction, LifecycleAction } from '../lifecycle/lifecycle-action.js';
import { isRolloutAction, RolloutAction } from '../rollout/rollout-links.js';
import { isJobAction, JobAction } from '../scheduled-jobs/job-links.js';
import { isSharingAction, sharingSentence } from '../sharing/sharing-sentence.js';
import { isSecretAction, SecretAuditLine } from '../secrets/secret-audit-line.js';
import { CoordinationAction, isCoordinationAction } from '../coordination/coordination-action.js';
import { useTexts } from '../../texts/texts.js';
import { TrialDeed } from '../trial/trial-deed.js';
import { isAccessAction } from '../users/access-actions.js';
import { AccessActionLine } from '../users/access-action-line.js';
import { isWebhookAction, WebhookAction } from '../webhooks/webhook-links.js';
import { RestoreNote } from './restore-note.js';

/**
 * Shows an action without releases, or one whose releases are no longer kept. It links to the changed object.
 */
export function Deed({ env, entry }: { readonly env: string; readonly entry: ActivityEntry }) {
  const { say } = useTexts();
  const { app, namespace } = entry;
  const names = (entry.namespaces ?? [{ app, namespace }]).map((ref) =>
    [ref.app, ref.namespace].filter((part) => part !== undefined).join(' / '),
  );
  const name = names.join(say('comma')) || (entry.env ?? '');
  const linked = (sentence: ReactNode, target = entry): ReactNode => (
    <div className="cut">
      <Target env={entry.env ?? env} entry={target}>
        {sentence}
      </Target>
    </div>
  );
  const action = auditActions.find((each) => each === entry.action);
  // A later version can audit other actions.
  if (action === undefined) return linked(`${entry.action} ${name}`);
  // Each check narrows the type, so an action without a sentence does not compile in the last line.
  if (isSecretAction(action)) return <SecretAuditLine entry={entry} />;
  if (isLifecycleAction(action)) return <LifecycleAction entry={entry} />;
  if (isApprovalAction(action)) return <ApprovalAction action={action} entry={entry} />;
  if (isRolloutAction(action)) return <RolloutAction env={env} entry={entry} />;
  if (isAccessAction(action)) return <AccessActionLine action={action} entry={entry} />;
  if (isCoordinationAction(action)) return <CoordinationAction env={env} action={action} entry={entry} />;
  if (isJobAction(action)) return <JobAction env={env} action={action} entry={entry} />;
  if (isWebhookAction(action)) return <WebhookAction action={action} entry={entry} />;
  if (isSharingAction(action)) return linked(sharingSentence(say, action, entry));
  if (action === 'trial-started' || action === 'trial-ended') return linked(<TrialDeed entry={entry} />);
  if (action === 'emergency-restored' || action === 'emergency-reviewed') {
    const restored = entry.drafts?.map(parseRef)[0]?.app ?? name;
    return linked(say(`action_${action}`, { name: restored }), { ...entry, app: restored });
  }
  if (action === 'release-failed')
    return linked(say(`action_${action}`, { name, release: entry.detail ?? '' }));
  if (action === 'release-concluded') {
    const released = entry.releases?.map(
      (each) => `${each.app} / ${each.namespace}${say('comma')}${say('release', { number: each.release })}`,
    );
    const verdict = say(`verdict_${entry.detail as VerdictState}`);
    return linked(say(`action_${action}`, { name: released?.join(' · ') || name, verdict }), {
      ...entry,
      ...entry.releases?.[0],
    });
  }
  if (action === 'rollback-skipped' || action === 'errors-expected')
    return linked(say(`action_${action}`, { name: entry.drafts?.join(say('comma')) ?? name }));
  if (action === 'restored') return <RestoreNote backupAt={entry.backupAt} />;
  return linked(say(action === 'rolled-back' ? 'rolledBackPruned' : `action_${action}`, { name }));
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
