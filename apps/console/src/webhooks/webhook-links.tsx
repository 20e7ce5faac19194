import { type ActivityEntry, type Webhook } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { center, read } from '../center.js';
import { useTexts } from '../texts/texts.js';

const actions = ['webhook-created', 'webhook-tested', 'webhook-deleted'] as const;
type Action = (typeof actions)[number];

/** No live event reports deliveries, so this polls. It requests nothing for users other than root. */
export function useWebhooks(refetchInterval: number): UseQueryResult<readonly Webhook[]> {
  const enabled = useQuery(read.session()).data?.isAdministrator === true;
  const queryFn = (): Promise<readonly Webhook[]> => center().webhooks.list();
  return useQuery({ queryKey: ['webhooks'], queryFn, enabled, refetchInterval, staleTime: 0, gcTime: 0 });
}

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
