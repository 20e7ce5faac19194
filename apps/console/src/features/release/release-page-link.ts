import { type NumberedRelease } from '@conclave/center-api';
import { linkOptions } from '@tanstack/react-router';

/** The link options for the page of one release. */
export function releasePage(env: string, { app, namespace, release: number }: NumberedRelease) {
  return linkOptions({
    to: '/$env/$app/$namespace/released/$number',
    params: { env, app, namespace, number },
  });
}
