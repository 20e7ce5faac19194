import { formatRef, parseRef } from '@conclave/config-model';
import { type CenterClient } from './center-client.js';
import { type DraftDocument, type Int64, type NamespaceName } from './namespace.js';
import {
  type CreateRelease,
  type CreateRollback,
  type ReleasedDocument,
  type ReleaseOutcome,
} from './release.js';
import { type RequestOutcome } from './request-outcome.js';
import { type CenterRequest } from './transport.js';

type Interrupted = Extract<RequestOutcome, { state: 'interrupted' }>;

export type CenterReads = Pick<CenterClient, 'namespace' | 'progress' | 'releaseDetail' | 'verdict'>;

/** What follows from the records of a write whose response no center has. */
export type Conclusion =
  | { readonly state: 'applied'; readonly result: unknown }
  | { readonly state: 'not-applied' | 'repeatable' | 'unknown' };

/** Runs a read with a time limit. Resolves to undefined if it fails. */
type TryRead = <T>(read: (center: CenterReads) => Promise<T>) => Promise<T | undefined>;

/** A second request has the same effect and response as the first, apart from another audit entry. */
const repeatablePaths =
  /\/(rollouts\/[^/]+\/(promote|abort|pause|resume)|(secrets|keys)\/reveal|keys\/export)$/;
const draftPath = /^\/envs\/([^/]+)\/apps\/([^/]+)\/namespaces\/([^/]+)\/(?:draft|secrets)$/;

export function isRelease({ path }: CenterRequest): boolean {
  return path === '/releases' || path === '/rollbacks';
}

export async function concludeInterrupted(
  request: CenterRequest,
  outcome: Interrupted,
  tryRead: TryRead,
): Promise<Conclusion> {
  if (isRelease(request))
    return concludeRelease(request.body as CreateRelease | CreateRollback, outcome, tryRead);
  // Only a plan has the paths that were not restored, so the response of an applied restore cannot be rebuilt.
  if (request.path === '/restores')
    return {
      state: outcome.actions.some(({ action }) => action === 'rolled-back') ? 'unknown' : 'not-applied',
    };
  if (request.method === 'POST' && repeatablePaths.test(request.path)) return { state: 'repeatable' };
  const draft = await savedDraft(request, outcome, tryRead);
  if (draft === undefined) return { state: 'unknown' };
  // Setting a secret again keeps its ciphertext, and returns the warning about released cleartext.
  return request.path.endsWith('/secrets') ? { state: 'repeatable' } : { state: 'applied', result: draft };
}

/** A release and its audit entry are one transaction, so the actions are a definite answer. */
async function concludeRelease(
  request: CreateRelease | CreateRollback,
  { actions, revision }: Interrupted,
  tryRead: TryRead,
): Promise<Conclusion> {
  const published = actions.find(({ action }) => action === 'released' || action === 'rolled-back');
  if (published === undefined) return { state: 'not-applied' };
  const { env } = request;
  const { releases = {} } = published;
  const documents = await Promise.all(
    Object.entries(releases).map(([ref, release]) =>
      releasedDocument({ env, ...parseRef(ref) }, release, tryRead),
    ),
  );
  const policy = await policyOf(env, documents, tryRead);
  const skipped = ('documents' in request ? request.documents : [])
    .map(({ app, namespace }) => ({ app, namespace }))
    .filter((name) => !Object.hasOwn(releases, formatRef(name)));
  const result: ReleaseOutcome = {
    env,
    revision,
    documents,
    ...(policy === undefined ? {} : { policy }),
    ...(skipped.length === 0 ? {} : { skipped }),
  };
  return { state: 'applied', result };
}

/** Only the verdict has the effective policy, which can come from the environment's default or an approved request. */
async function policyOf(
  env: string,
  [first]: readonly ReleasedDocument[],
  tryRead: TryRead,
): Promise<ReleaseOutcome['policy']> {
  if (first === undefined) return undefined;
  const { app, namespace, release } = first;
  const verdict = await tryRead((center) => center.verdict({ env, app, namespace }, release));
  return verdict?.policy;
}

/** The release has happened, so a failure to read its details must not fail the call. */
export async function releasedDocument(
  name: NamespaceName,
  release: Int64,
  tryRead: TryRead,
): Promise<ReleasedDocument> {
  const [detail, progress] = await Promise.all([
    tryRead((center) => center.releaseDetail(name, release)),
    tryRead((center) => center.progress(name)),
  ]);
  return {
    app: name.app,
    namespace: name.namespace,
    release,
    changes: detail?.changes ?? [],
    ...(detail?.settings === undefined ? {} : { settings: detail.settings }),
    instances: progress === undefined ? 0 : progress.applied + progress.pending + progress.rejected,
  };
}

/** A draft that has the revision of the request's last transaction is the one that the request saved. */
async function savedDraft(
  { method, path }: CenterRequest,
  { revision }: Interrupted,
  tryRead: TryRead,
): Promise<DraftDocument | undefined> {
  const match = draftPath.exec(path);
  if (match === null || method === 'DELETE') return undefined;
  const [env = '', app = '', namespace = ''] = match.slice(1).map(decodeURIComponent);
  const state = await tryRead((center) => center.namespace({ env, app, namespace }));
  return state?.draft?.revision === revision ? state.draft : undefined;
}
