import { CenterError } from '@conclave/center-api';
import {
  byteLength,
  ConfigModelError,
  documentBytesMax,
  type DocumentFormat,
  LimitError,
  parseDocument,
} from '@conclave/config-model';
import { basesMax } from '../../platform/namespace/inheritance.js';

/** @throws CenterError `invalid`. */
export function checkSize(content: string): void {
  const bytes = byteLength(content);
  if (bytes <= documentBytesMax) return;
  const message = `the document has ${bytes} bytes, and the limit is ${documentBytesMax}; nothing was saved; split it into several namespaces`;
  throw new CenterError({ code: 'invalid', message, field: 'content' });
}

/** A longer list that an earlier version released can be kept. @throws CenterError `invalid`. */
export function checkBaseCount(bases: readonly unknown[] = [], released: readonly unknown[] = []): void {
  if (bases.length <= Math.max(basesMax, released.length)) return;
  const message = `${bases.length} extended namespaces exceed the limit of ${basesMax}; nothing was saved; extend fewer`;
  throw new CenterError({ code: 'invalid', message, field: 'extends' });
}

/**
 * A draft with a syntax error can be saved, because it is work in progress. One that exceeds a limit cannot.
 * Call {@link checkSize} first.
 *
 * @throws CenterError `invalid`.
 */
export function checkLimits(format: DocumentFormat, content: string): void {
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
