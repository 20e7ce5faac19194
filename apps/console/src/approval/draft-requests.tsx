import { type ApprovalRequest, type NamespaceName, takesDraft } from '@conclave/center-api';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type ReactNode, useState } from 'react';
import { isSame } from '../instances/taking.js';
import { EditLock, useDenial } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { RequestTitle } from './approval-links.js';
import { useApprovalsToWatch } from './approval-queries.js';

/** The open requests that take one of these drafts. */
export function useDraftRequests(env: string, drafts: readonly NamespaceName[]): readonly ApprovalRequest[] {
  return useApprovalsToWatch(env).requests.filter((request) =>
    drafts.some((name) => takesDraft(request, name)),
  );
}

type Terms = Pick<ApprovalRequest, 'kind' | 'plan' | 'preflight' | 'includeAborted'>;

/** The open request that an attempt with these drafts and terms would use, instead of creating one. */
export function useMatchingRequest(
  env: string,
  drafts: readonly NamespaceName[],
  terms: Terms,
): ApprovalRequest | undefined {
  return useDraftRequests(env, drafts).find(
    (request) =>
      termsKey(request) === termsKey(terms) &&
      request.documents.length === drafts.length &&
      request.documents.every(
        (each) => each.without === undefined && drafts.some((name) => isSame(each, name)),
      ),
  );
}

function termsKey({ kind, plan, preflight, includeAborted }: Terms): string {
  const acknowledged = [...(preflight?.acknowledge ?? [])].sort();
  return JSON.stringify([
    kind,
    plan,
    preflight?.override,
    acknowledged,
    kind === 'release' && includeAborted === true,
  ]);
}

export function RequestLink({
  request: { env, id },
  isPrimary = false,
}: {
  readonly request: ApprovalRequest;
  readonly isPrimary?: boolean;
}): ReactElement {
  const { say } = useTexts();
  return (
    <Link className={isPrimary ? 'button primary' : 'button'} to="/$env/-/approvals/$id" params={{ env, id }}>
      {say('approvalView')}
    </Link>
  );
}

export function RequestNote({
  request,
  children,
}: {
  readonly request: ApprovalRequest;
  readonly children?: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  const { state, requested } = request;
  return (
    <div className="notice row" style={{ flexWrap: 'wrap' }} role="status">
      <span style={{ flex: '1 1 320px' }}>
        <strong>
          <RequestTitle request={request} /> · {say(`approvalState_${state}`)}
        </strong>
        {' · '}
        {say('approvalRequestedBy', { name: requested.by.name })}
        <br />
        {say('approvalEditWarning')}
      </span>
      <RequestLink request={request} />
      {children}
    </div>
  );
}

/** Shows the requests for a draft, and keeps its editors locked until the user accepts that an edit voids them. */
export function RequestedDraft({
  name,
  children,
}: {
  readonly name: NamespaceName;
  readonly children: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  const requests = useDraftRequests(name.env, [name]);
  const isEditor = useDenial({ role: 'editor', scope: name }) === undefined;
  const [accepted, setAccepted] = useState<readonly string[]>([]);
  const isLocked = isEditor && requests.some(({ id }) => !accepted.includes(id));
  return (
    <>
      {requests.map((request) => (
        <RequestNote key={request.id} request={request}>
          {isLocked && (
            <button
              type="button"
              className="button"
              onClick={() => setAccepted(requests.map(({ id }) => id))}
            >
              {say('approvalEditAnyway')}
            </button>
          )}
        </RequestNote>
      ))}
      <EditLock value={isLocked ? { name, reason: say('approvalEditLocked') } : undefined}>
        {children}
      </EditLock>
    </>
  );
}
