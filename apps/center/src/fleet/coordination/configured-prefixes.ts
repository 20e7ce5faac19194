import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';

/** Each configured prefix is one key below this one, with an empty value. */
export const keyPrefixRoot = '/conclave/settings/key-prefixes/';

/** The center's own keys are never listed or deleted as global names. */
export function isReservedPrefix(prefix: string): boolean {
  return prefix === '' || prefix.startsWith('/conclave/');
}

/** The `keyPrefix` values under which the center looks for global names. */
@Injectable()
export class ConfiguredPrefixes {
  constructor(private readonly client: StoreClient) {}

  async read(): Promise<readonly string[]> {
    const { entries } = await this.client.kv.range(keyPrefixRoot, { prefix: true, keysOnly: true });
    return entries
      .map(({ key }) => key.slice(keyPrefixRoot.length))
      .filter((each) => !isReservedPrefix(each));
  }
}
