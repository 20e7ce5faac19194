import { atOnce, decodeCurrent, encodeCurrent } from '@conclave/config-model';
import { type StartupDocument } from '../../base/shared-report.js';
import { type DocumentView } from '../model/document-view.js';
import { type DocumentLayers, documentsOf, inputsOf } from './effective-document.js';
import { loadRelease } from './release-content.js';

export type StartupRelease = Pick<DocumentLayers, 'release' | 'below'>;

/** Describes the releases behind a view for another process or copy of the SDK. Secrets stay encrypted. */
export function startupDocuments(view: DocumentView | undefined): readonly StartupDocument[] {
  return documentsOf(inputsOf(view)).map(({ name, release: { head, text, gray, isTrial, modRevision } }) => ({
    name,
    row: encodeCurrent({ ...head, content: text }),
    gray,
    isTrial,
    modRevision: modRevision.toString(),
  }));
}

/** Undefined without documents, and for those of a later version that this one cannot read. */
export function loadStartupRelease(documents: readonly StartupDocument[]): StartupRelease | undefined {
  try {
    const [own, ...below] = documents.map(({ name, row, gray, isTrial, modRevision }) => {
      const choice = { head: decodeCurrent(row), gray, isTrial, modRevision: BigInt(modRevision) };
      return { name, release: atOnce(loadRelease(choice, undefined)) };
    });
    return own && { release: own.release, below };
  } catch {
    return undefined;
  }
}
