import { allows, type ConfigRole, formatGrant, type Grant, type Scope } from '../access.js';
import { CenterError } from '../failure.js';

/**
 * Applies the config center's rule before a request is sent. Its lists omit what the user cannot view, so without
 * this check a forbidden name would look like a missing one.
 *
 * @throws CenterError `forbidden`
 */
export function checkRole(
  grants: readonly Grant[],
  role: ConfigRole,
  { env = '*', app = '*', namespace = '*' }: Scope,
  action: string,
): void {
  if (allows(grants, role, { env, app, namespace })) return;
  const needed = formatGrant({ role, env, app, namespace });
  const message = `you do not have permission to ${action}; ask an administrator for the role ${needed}`;
  throw new CenterError({ code: 'forbidden', message });
}
