import { formatUserAgent } from '@conclave/protocol';
import { sdkVersion } from '../base/sdk-version.js';

/** The app and environment whose configuration a client reads. */
export interface ReadsConfiguration {
  readonly app: string;
  readonly env?: string;
}

export const product = `conclave-node/${sdkVersion}`;
/** The letters and digits of an id, which a number in [0, 1) is long enough for. */
const idLength = 10;

/**
 * Returns the header `User-Agent` of a client, such as `conclave-node/0.6.0 (app=shop; env=dev; client=9f3k2a)`. By its
 * random id a store recognises the client on all connections.
 */
export function clientName(config: ReadsConfiguration | undefined, random: () => number): string {
  const client = Math.floor(random() * 36 ** idLength)
    .toString(36)
    .padStart(idLength, '0');
  const { app, env = 'dev' } = config ?? {};
  return formatUserAgent(
    product,
    app === undefined ? { client } : { app: String(app), env: String(env), client },
  );
}
