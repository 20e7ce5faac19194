import { UsageError } from '../exit-codes.js';
import { type Terminal } from '../terminal.js';

const timeoutMs = 30_000;

/** The CI provider may issue the token on a retry. */
export class IdTokenUnavailable extends Error {}

/** The OIDC token of the running CI job. CONCLAVE_ID_TOKEN takes precedence, and has its audience already. */
export async function readIdToken(environment: Terminal['environment'], audience: string): Promise<string> {
  const given = environment['CONCLAVE_ID_TOKEN']?.trim();
  if (given) return given;
  const { ACTIONS_ID_TOKEN_REQUEST_URL: address, ACTIONS_ID_TOKEN_REQUEST_TOKEN: token } = environment;
  if (!address || !token)
    throw new UsageError(
      'this job has no ID token; on GitHub Actions, add `id-token: write` to its permissions; on GitLab, add CONCLAVE_ID_TOKEN to its `id_tokens`',
    );
  const failed = (status?: number): never => {
    const problem = status === undefined ? 'no response' : `HTTP ${status}`;
    if (status === undefined || status === 429 || status >= 500)
      throw new IdTokenUnavailable(`GitHub Actions did not issue an ID token (${problem}); retry later`);
    throw new Error(
      `GitHub Actions did not issue an ID token (${problem}); check the job's permissions, and retry`,
    );
  };
  const url = `${address}${address.includes('?') ? '&' : '?'}audience=${encodeURIComponent(audience)}`;
  const response = await fetch(url, {
    headers: { authorization: `Bearer ${token}` },
    redirect: 'manual',
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => failed());
  const body = (await response.json().catch(() => undefined)) as { readonly value?: unknown } | undefined;
  return response.ok && typeof body?.value === 'string' ? body.value : failed(response.status);
}
