import { encodeSegment } from '@conclave/config-model';

/** The drafts that rollouts have taken. The rest of a key is `<env>/<rollout>/<index of the document>`. */
export const frozenRoot = '/conclave/rollout-drafts/';

export function frozenPrefixOf(env: string): string {
  return `${frozenRoot}${encodeSegment(env, 'env')}/`;
}
