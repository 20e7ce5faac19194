import { unescape } from 'node:querystring';
import {
  type ApprovalRequest,
  basesAmong,
  CenterError,
  type NamespaceName,
  takesDraft,
} from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { type ConfigSession } from './session.js';

/** Call it before an edit. It only warns, because scripts rely on the edit. */
export async function warnOfRequests(session: ConfigSession, names: readonly NamespaceName[]): Promise<void> {
  for (const env of new Set(names.map((name) => name.env))) {
    for (const request of await requestsIn(session, env))
      for (const name of names.filter((each) => each.env === env && takesDraft(request, each)))
        session.terminal.tell(
          `warning: ${requestText(request, name)}; a change of the draft makes it outdated, and needs a new approval`,
        );
  }
}

/** Call it before these namespaces get a release. */
export async function warnOfDependentRequests(
  session: ConfigSession,
  released: readonly NamespaceRef[],
): Promise<void> {
  for (const request of await requestsIn(session, session.env)) {
    const { id, state, requested } = request;
    const bases = basesAmong(request, released).map(refText).join(', ');
    if (bases === '') continue;
    session.terminal.tell(
      `warning: ${state} request ${id} by ${requested.by.name} extends ${bases}; a release or rollback of that base makes it outdated, and needs a new approval`,
    );
  }
}

export async function reportRequests(session: ConfigSession, name: NamespaceName): Promise<void> {
  for (const request of (await requestsIn(session, name.env)).filter((each) => takesDraft(each, name)))
    session.terminal.tell(`${requestText(request, name)}: ${requestUrl(session.url, request)}`);
}

/** The request's page in the console. */
export function requestUrl(center: string, { env, id }: Pick<ApprovalRequest, 'env' | 'id'>): string {
  return `${center.replace(/\/+$/, '')}/console/${encodeURIComponent(env)}/-/approvals/${id}`;
}

/** The request in a link that {@link requestUrl} has made. The link's host selects no center. */
export function requestInUrl(url: string): Pick<ApprovalRequest, 'env' | 'id'> | undefined {
  const [, env, id] = /\/console\/([^/]+)\/-\/approvals\/(\w+)\/?([?#].*)?$/.exec(url) ?? [];
  return env === undefined || id === undefined ? undefined : { env: unescape(env), id };
}

function requestText({ id, state, requested }: ApprovalRequest, name: NamespaceName): string {
  return `the draft of ${refText(name)} is in ${state} request ${id} by ${requested.by.name}`;
}

async function requestsIn({ center }: ConfigSession, env: string): Promise<readonly ApprovalRequest[]> {
  const approvals = await center.approvals.list(env).catch((error: unknown) => {
    // A warning must not stop the command, whose own request reports a failure better.
    if (!(error instanceof CenterError)) throw error;
  });
  return approvals?.requests ?? [];
}
