import { type ClientOptions, type ConclaveClient, createClient, isConclaveError } from '@conclave/client';
import { rootRole } from '@conclave/center-api';
import { authenticationDisabled } from '../platform/member/password-check.js';
import { RemoteMember } from '../platform/member/remote-member.js';

/**
 * Checks that the store can support `--login`, and returns the center's access to its users.
 *
 * @param options those of `client`.
 * @throws Error (rejects) with the remedy.
 */
export async function connectLogin(client: ConclaveClient, options: ClientOptions): Promise<RemoteMember> {
  const { auth } = options;
  if (typeof auth !== 'object' || !('username' in auth)) {
    throw new Error('--login requires a store user with the root role; set --user and CONCLAVE_PASSWORD');
  }
  const user = auth.username;
  const warnings = new Set<string>();
  const probe = createClient({ ...options, onWarning: ({ code }) => warnings.add(code) });
  try {
    const { roles } = await probe.cluster.call('userGet', { name: user });
    if (warnings.has('auth-not-enabled')) throw authenticationDisabled();
    if (!roles.includes(rootRole)) {
      const remedy = `run: conclave user grant-role ${user} root`;
      throw new Error(`--login reads and changes users, so '${user}' needs the root role; ${remedy}`);
    }
  } catch (cause) {
    if (warnings.has('auth-not-enabled')) throw authenticationDisabled();
    if (!isConclaveError(cause)) throw cause;
    const problem =
      cause.code === 'unauthorized'
        ? `the store rejected the password of '${user}'; check --user and CONCLAVE_PASSWORD`
        : `cannot check the store's authentication (${cause.message}); check --endpoints`;
    throw new Error(`--login: ${problem}`, { cause });
  } finally {
    await probe.close();
  }
  return new RemoteMember(client.cluster, { user, connect: (own) => createClient({ ...options, ...own }) });
}
