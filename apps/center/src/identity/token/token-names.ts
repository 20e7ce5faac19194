import { decodeSegment } from '@conclave/config-model';
import { type AppPlace } from './app-rights.js';

/** `shop@prod/k3f9xq`. A name has no colon, because that separates it from the password. */
const nameFormat = /^([^@/:]+)@([^@/:]+)\/[a-z0-9]+$/;

/** The app and the environment of a token. Undefined for all other users. */
export function placeOf(name: string): AppPlace | undefined {
  const [, app, env] = nameFormat.exec(name) ?? [];
  if (app === undefined || env === undefined) return undefined;
  try {
    return { app: decodeSegment(app), env: decodeSegment(env) };
  } catch {
    return undefined;
  }
}
