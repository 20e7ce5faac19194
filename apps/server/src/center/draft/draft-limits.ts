import { CenterError } from '@conclave/center-api';
import {
  byteLength,
  ConfigModelError,
  documentBytesMax,
  type DocumentFormat,
  LimitError,
  parseDocument,
} from '@conclave/config-model';

/**
 * A draft with a syntax error can be saved, because it is work in progress. One that exceeds a limit cannot.
 * The size is checked when the draft is written, so an oversized document is not parsed here.
 *
 * @throws CenterError `invalid`.
 */
export function checkLimits(format: DocumentFormat, content: string): void {
  if (byteLength(content) > documentBytesMax) return;
  try {
    parseDocument(format, content);
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    if (error instanceof LimitError)
      throw new CenterError({
        code: 'invalid',
        message: `${error.message}; nothing was saved`,
        field: 'content',
      });
  }
}
