import { type ParseOutcome, setParseCache } from '@conclave/config-model';
import { Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { LRUCache } from 'lru-cache';

/** One page compares up to four documents, and a release also reads its bases and dependents. */
const documentsMax = 6;
const bytesMax = 16 * 1024 * 1024;

/**
 * Keeps recently parsed documents. Parsing is most of the cost of showing, saving or releasing one, and each of these
 * needs the same text several times. The key is the text, so nothing has to be invalidated.
 */
@Injectable()
export class ParsedDocuments implements OnModuleInit, OnApplicationShutdown {
  onModuleInit(): void {
    setParseCache(new LRUCache({ max: documentsMax, maxSize: bytesMax, sizeCalculation: estimatedBytes }));
  }

  onApplicationShutdown(): void {
    setParseCache(undefined);
  }
}

/** Paths count separately, because aliases and long parent keys make them much larger than the text. */
function estimatedBytes({ result, objections }: ParseOutcome, text: string): number {
  let bytes = 6 * text.length + 200 * objections.length;
  if ('values' in result) for (const path of result.values.keys()) bytes += 100 + path.length;
  return bytes;
}
