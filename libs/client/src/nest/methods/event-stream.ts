import { Get, Sse } from '@nestjs/common';
import { checkPrivateParts } from '../../base/private-parts.js';
import { metadataKeysOf } from './decorator-keys.js';

let sseKeys: readonly unknown[] | undefined;

/** True for a method with `@Sse`. Nest does not export its metadata key, so a trial finds what `@Get` lacks. */
export function isEventStream(method: object): boolean {
  sseKeys ??= findSseKeys();
  return sseKeys.some((key) => Reflect.hasMetadata(key, method));
}

function findSseKeys(): readonly unknown[] {
  const ofGet = metadataKeysOf(Get());
  const keys = metadataKeysOf(Sse()).filter((key) => !ofGet.includes(key));
  checkPrivateParts(
    '@nestjs/common',
    keys.length === 0 ? ['the metadata of @Sse'] : [],
    'an @Sse route keeps its lock or leadership until its stream ends',
  );
  return keys;
}
