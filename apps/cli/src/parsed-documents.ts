import { setParseCache } from '@conclave/config-model';
import { LRUCache } from 'lru-cache';

/** A promotion reads a release and a draft in two environments, and writes a fifth text. An import has several in flight. */
const documentsMax = 12;

/** A command compares, edits and checks the same texts several times, and parsing them is most of its cost. */
export function reuseParsedDocuments(): void {
  setParseCache(new LRUCache({ max: documentsMax }));
}
