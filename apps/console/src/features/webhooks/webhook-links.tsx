import { type ActivityEntry } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';

const actions = ['webhook-created', 'webhook-tested', 'webhook-deleted'] as const;
type Action = (typeof actions)[number];

export function isWebhookAction(action: string): action is Action {
  return actions.some((each) => each === action);
}

/** The sentence for an audit entry about a webhook. Only root can read these entries. */
export function WebhookAction({
  action,
  entry: { subject = '', detail = '' },
}: {
  readonly action: Action;
  readonly entry: ActivityEntry;
}): ReactElement {
  const { say } = useTexts();
  return (
    <div className="cut">
      <Link to="/-/webhooks" data-line>
        {say(`audit_${action}`, { name: subject, origin: detail })}
      </Link>
    </div>
  );
}
