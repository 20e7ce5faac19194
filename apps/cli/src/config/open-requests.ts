import { type ApprovalRequest, CenterError, type NamespaceName, takesDraft } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type ConfigSession } from './session.js';

/** Call it before an edit. It only warns, because scripts rely on the edit. */
export async function warnOfRequests(session: ConfigSession, name: NamespaceName): Promise<void> {
  for (const request of await draftRequests(session, name))
    session.terminal.tell(
      `warning: ${requestText(request, name)}; a change of the draft makes it outdated, and needs a new approval`,
    );
}

export async function reportRequests(session: ConfigSession, name: NamespaceName): Promise<void> {
  for (const request of await draftRequests(session, name))
    session.terminal.tell(`${requestText(request, name)}: ${requestUrl(session.url, request)}`);
}

/** The request's page in the console. */
export function requestUrl(center: string, { env, id }: Pick<ApprovalRequest, 'env' | 'id'>): string {
  return `${center.replace(/\/+$/, '')}/console/${encodeURIComponent(env)}/-/approvals/${id}`;
}

function requestText({ id, state, requested }: ApprovalRequest, name: NamespaceName): string {
  return `the draft of ${refText(name)} is in ${state} request ${id} by ${requested.by.name}`;
}

async function draftRequests(
  { center }: ConfigSession,
  name: NamespaceName,
): Promise<readonly ApprovalRequest[]> {
  const approvals = await center.approvals.list(name.env).catch((error: unknown) => {
    // An older center has no such route, and the command itself reports a wrong name or a missing role better.
    if (!(error instanceof CenterError && ['not-found', 'invalid', 'forbidden'].includes(error.code)))
      throw error;
  });
  return (approvals?.requests ?? []).filter((request) => takesDraft(request, name));
}
