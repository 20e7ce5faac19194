import { type Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { documentBytesMax } from '@conclave/config-model';

/** In JSON one byte of a document may take six bytes. */
export const bodyBytesMax = 6 * documentBytesMax + 64 * 1024;

export const bodyTooLarge =
  `the request exceeds the limit of ${bodyBytesMax / 1024} KiB, and a document is limited to ` +
  `${documentBytesMax / 1024} KiB; nothing was changed; split the document into several namespaces`;

const discardMsMax = 5_000;

/**
 * Reads the rest of a rejected body without keeping it. The connection closes with the response, and a client or
 * proxy that is still sending would then report a broken pipe instead of the response.
 */
export async function discardBody(request: Readable): Promise<void> {
  await finished(request.resume(), { signal: AbortSignal.timeout(discardMsMax) }).catch(() => undefined);
}
