import { CenterError, type Scope as GrantScope } from '@conclave/center-api';
import { type Scope } from '@conclave/config-model';
import { type Principal } from '../../platform/access/principal.js';

/**
 * What a viewer's role must cover. A wider name can contain the IDs of any team that shares it, so it needs a role
 * for all of those teams.
 */
export function viewerScope(scope: Scope): GrantScope {
  if (scope.kind === 'app') return { env: scope.env, app: scope.app };
  return { env: scope.kind === 'env' ? scope.env : '*', app: '*', namespace: '*' };
}

export function canView(principal: Principal, scope: Scope): boolean {
  return principal.may('viewer', viewerScope(scope));
}

/** @throws CenterError `forbidden` */
export function checkForceRelease(principal: Principal, scope: Scope): void {
  if (scope.kind === 'app') principal.check('releaser', [{ env: scope.env, app: scope.app, namespace: '*' }]);
  else principal.checkAdministrator();
}

export function invalid(field: string, message: string): CenterError {
  return new CenterError({ code: 'invalid', field, message });
}
