import {
  ConfigModelError,
  editDocument,
  joinPath,
  parseStored,
  renderDocument,
  splitPath,
  type ValueEdits,
} from '@conclave/config-model';
import { type Layer } from '../../pipeline/changes/effective-values.js';

/** Applies edits. A YAML alias can prevent an edit in place, and then the document is rendered without its comments. */
export function withEdits(layer: Layer, edits: ValueEdits): Layer {
  if (edits.size === 0) return layer;
  const { format, content } = layer;
  try {
    return { ...layer, content: editDocument(format, content, edits) };
  } catch (error) {
    if (!(error instanceof ConfigModelError) || format !== 'yaml') throw error;
    const { values, tree } = parseStored(format, content);
    return { ...layer, content: editDocument(format, renderDocument(format, values, tree), edits) };
  }
}

/** The paths of the objects that contain a path, outermost first. */
export function parentsOf(path: string): readonly string[] {
  const names = splitPath(path);
  return names.slice(1).map((_, at) => joinPath(names.slice(0, at + 1)));
}
