import { instancesPrefix } from './keys.js';
import { encodeSegment } from './names.js';

/** One preflight check of one app. Its keys are in the prefixes that every token of the app can access. */
export interface CheckId {
  readonly env: string;
  readonly app: string;
  readonly check: string;
}

/** The prefix of what the center writes for the instances of an app. */
export function centerPrefix(env: string, app: string): string {
  return `/conclave/config/${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/_center/`;
}

/**
 * The prefix that one instance watches for checks. The rest of a key is the id of the check. A prefix for the
 * whole app would wake every instance twice per release, to check one of them.
 */
export function checksPrefix(env: string, app: string, instanceId: string): string {
  return `${centerPrefix(env, app)}checks/${encodeSegment(instanceId, 'instance')}/`;
}

export function checkKey({ env, app, check }: CheckId, instanceId: string): string {
  return checksPrefix(env, app, instanceId) + encodeSegment(check, 'check');
}

/** The prefix of the documents to check. The rest of a key is the document's position. */
export function candidatesPrefix({ env, app, check }: CheckId): string {
  return `${centerPrefix(env, app)}candidates/${encodeSegment(check, 'check')}/`;
}

/** The prefix of the notes that instances have begun a check. The rest of a key is the ID that the check names. */
export function checkNotesPrefix({ env, app }: Pick<CheckId, 'env' | 'app'>): string {
  return `${instancesPrefix(env, app)}_begun/`;
}

export function verdictsPrefix({ env, app, check }: CheckId): string {
  return `${instancesPrefix(env, app)}_verdicts/${encodeSegment(check, 'check')}/`;
}

export function verdictKey(id: CheckId, instance: string): string {
  return verdictsPrefix(id) + encodeSegment(instance, 'instance');
}
