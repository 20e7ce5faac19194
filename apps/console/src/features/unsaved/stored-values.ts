import { type NamespaceState } from '@conclave/center-api';
import {
  type ConfigValue,
  type DocumentText,
  parseStored,
  type SeenValues,
  storedValueReader,
  valuesOf,
} from '@conclave/config-model';

export type ValueReader = (path: string) => ConfigValue | undefined;

/** The document that an edit changes. */
export function documentOf({ draft, current, format }: NamespaceState): DocumentText {
  return draft ?? current ?? { format, content: '' };
}

/** Reads values as the condition of an edit compares them. An invalid text has none. */
export function readerOf(document: DocumentText): ValueReader {
  if (valuesOf(document) === undefined) return () => undefined;
  return storedValueReader(parseStored(document.format, document.content));
}

/** The condition for an edit of these paths. */
export function seenValuesOf(paths: Iterable<string>, valueAt: ValueReader): SeenValues {
  return Object.fromEntries(
    [...paths].flatMap((path) => {
      const value = valueAt(path);
      return value === undefined ? [] : [[path, value]];
    }),
  );
}
