import { instancesPrefix } from './keys.js';
import { encodeSegment } from './names.js';

/** One preflight check of one app. Its keys are in the prefixes that every token of the app can access. */
export interface CheckId {
  readonly env: string;
  readonly app: string;
  readonly check: string;
}

function centerPrefix(env: string, app: string): string {
  return `/conclave/config/${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/_center/`;
}

/** The prefix that instances watch for checks. The rest of a key is the id of the check. */
export function checksPrefix(env: string, app: string): string {
  return `${centerPrefix(env, app)}checks/`;
}

export function checkKey({ env, app, check }: CheckId): string {
  return checksPrefix(env, app) + encodeSegment(check, 'check');
}

/** The prefix of the documents to check. The rest of a key is the document's position. */
export function candidatesPrefix({ env, app, check }: CheckId): string {
  return `${centerPrefix(env, app)}candidates/${encodeSegment(check, 'check')}/`;
}

export function verdictsPrefix({ env, app, check }: CheckId): string {
  return `${instancesPrefix(env, app)}_verdicts/${encodeSegment(check, 'check')}/`;
}

export function verdictKey(id: CheckId, instance: string): string {
  return verdictsPrefix(id) + encodeSegment(instance, 'instance');
}
