import {
  allows,
  type ApprovalRequest,
  type ApprovalTerms,
  basesAmong,
  decisionsOf,
  hasTerms,
  type NamespaceName,
  takesDraft,
} from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { useQueries, useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement, type ReactNode, useState } from 'react';
import { read } from '../../data/center.js';
import { isSame } from '../../data/taking.js';
import { nameOf } from '../../parts/review.js';
import { EditLock } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { decisionText, RequestTitle } from './approval-links.js';
import { approvalsQuery, useApprovalsToWatch } from '../../data/approval-queries.js';

/** The open requests that take one of these drafts. */
export function useDraftRequests(drafts: readonly NamespaceName[]): readonly ApprovalRequest[] {
  return useRequests(drafts, takesDraft);
}

/** The rejected requests whose content one of these drafts still has. */
export function useRejectedRequests(drafts: readonly NamespaceName[]): readonly ApprovalRequest[] {
  return useRequests(
    drafts,
    ({ isStillDrafted, documents }, name) =>
      isStillDrafted === true && documents.some((each) => isSame(each, name)),
  );
}

function useRequests(
  drafts: readonly NamespaceName[],
  concerns: (request: ApprovalRequest, draft: NamespaceName) => boolean,
): readonly ApprovalRequest[] {
  const envs = [...new Set(drafts.map(({ env }) => env))];
  return useQueries({ queries: envs.map(approvalsQuery) })
    .flatMap(({ data }) => data?.requests ?? [])
    .filter((request) => drafts.some((name) => name.env === request.env && concerns(request, name)));
}

/** The open request that an attempt with these drafts and terms would use, instead of creating one. */
export function useMatchingRequest(
  drafts: readonly NamespaceName[],
  terms: ApprovalTerms,
  includeAborted = true,
): ApprovalRequest | undefined {
  return useDraftRequests(drafts).find(
    (request) =>
      hasTerms(request, terms) &&
      // The center compares the content, which only a release can select from its drafts.
      (request.kind !== 'release' || (request.includeAborted === true) === includeAborted) &&
      request.documents.length === drafts.length &&
      request.documents.every(
        (each) => each.without === undefined && drafts.some((name) => isSame(each, name)),
      ),
  );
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
  warning,
  children,
}: {
  readonly request: ApprovalRequest;
  readonly warning?: string;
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
        {warning ?? say('approvalEditWarning')}
      </span>
      <RequestLink request={request} />
      {children}
    </div>
  );
}

export function RejectedNote({ request }: { readonly request: ApprovalRequest }): ReactElement {
  const { say } = useTexts();
  return <RequestNote request={request} warning={decisionText(decisionsOf(request).at(-1)!, say)} />;
}

/** The open requests that a release of these namespaces makes outdated, because they extend one. */
export function DependentRequests({
  env,
  released,
}: {
  readonly env: string;
  readonly released: readonly NamespaceRef[];
}): ReactElement[] {
  const { say } = useTexts();
  return useApprovalsToWatch(env).requests.flatMap((request) => {
    const name = basesAmong(request, released).map(nameOf).join(say('comma'));
    return name === '' ? (
      []
    ) : (
      <RequestNote key={request.id} request={request} warning={say('approvalBaseWarning', { name })} />
    );
  });
}

/** Shows the requests for these drafts, and keeps their editors locked until the user accepts that an edit voids them. */
export function RequestedDrafts({
  names,
  children,
}: {
  readonly names: readonly NamespaceName[];
  readonly children: ReactNode;
}): ReactElement {
  const { say } = useTexts();
  const requests = useDraftRequests(names);
  const rejected = useRejectedRequests(names);
  const { grants = [] } = useQuery(read.session()).data ?? {};
  const isEditor = names.some((name) => allows(grants, 'editor', name));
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
      {rejected.map((request) => (
        <RejectedNote key={request.id} request={request} />
      ))}
      <EditLock value={isLocked ? say('approvalEditLocked') : undefined}>{children}</EditLock>
    </>
  );
}
