import { hasOpenClientPort } from '../options/exposure.js';
import { type ServerOptions } from '../options/server-options.js';
import { type StoredIdentity } from './identity-file.js';

/**
 * What a member does while its store has authentication disabled. With `required`, it denies all clients. With
 * `optional` and `undecided`, it serves them. `undecided` is an error in the cluster status, because other machines
 * have full access, and the operator has not chosen that.
 */
export type AuthenticationRequirement = 'required' | 'optional' | 'undecided';

/**
 * The part of a founding member's identity that records the requirement. Only a founding member gets one, because a
 * store that already exists can have clients without credentials.
 */
export function foundingRequirement(options: ServerOptions): Pick<StoredIdentity, 'requiresAuth'> {
  return options.requireAuth !== false && hasOpenClientPort(options) ? { requiresAuth: true } : {};
}

export function authenticationRequirement(
  options: ServerOptions,
  identity: Pick<StoredIdentity, 'requiresAuth'>,
): AuthenticationRequirement {
  if (options.requireAuth ?? identity.requiresAuth) return 'required';
  return options.requireAuth === undefined && hasOpenClientPort(options) ? 'undecided' : 'optional';
}
