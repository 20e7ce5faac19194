import { type DocumentFormat, parseReleasedInSteps, type ReleasedDocument } from '@conclave/config-model';
import { type Steps } from '../../base/sliced-work.js';

/**
 * Keeps the document that was last parsed for one namespace, because a release usually has the text of the candidate
 * that preflight has just checked. Secrets in it are still encrypted.
 */
export class LastParse {
  private last: { readonly text: string; readonly result: ReleasedDocument } | undefined;

  /** @throws ConfigModelError */
  *parse(format: DocumentFormat, text: string): Steps<ReleasedDocument> {
    const { last } = this;
    if (last?.result.document.format === format && last.text === text) return last.result;
    const result = yield* parseReleasedInSteps(format, text);
    this.last = { text, result };
    return result;
  }
}
