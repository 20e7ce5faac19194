import {
  type CenterClient,
  CenterError,
  checkSeenValues,
  type DraftDocument,
  type EditDraft,
  editsOf,
  type NamespaceName,
} from '@conclave/center-api';
import { editDocument, valuesOf } from '@conclave/config-model';
import { documentOf } from './stored-values.js';

/**
 * Sends an edit with its `seenValues`. During a rolling upgrade, a center of 0.6.0 rejects that field. The condition is
 * then checked here, which misses only a write between this read and the edit.
 */
export async function editWithCondition(
  center: Pick<CenterClient, 'editDraft' | 'namespace'>,
  name: NamespaceName,
  edit: EditDraft,
): Promise<DraftDocument> {
  try {
    return await center.editDraft(name, edit);
  } catch (error) {
    if (!(error instanceof CenterError) || error.reason !== 'unsupported' || error.field !== 'seenValues')
      throw error;
  }
  const { seenValues = {}, ...unconditional } = edit;
  const before = documentOf(await center.namespace(name));
  // The center itself rejects the edit of an invalid draft.
  if (valuesOf(before) !== undefined) {
    const edits = editsOf(edit);
    const content = editDocument(before.format, before.content, edits);
    checkSeenValues(edits.keys(), seenValues, before, { format: before.format, content });
  }
  return center.editDraft(name, unconditional);
}
