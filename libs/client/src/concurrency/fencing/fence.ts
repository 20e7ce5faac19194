/**
 * The create revision of the owner's key. Of two owners of the same name, the later one has the higher token.
 */
export type FencingToken = bigint & { readonly __brand?: 'FencingToken' };

/**
 * What a protected resource checks before it accepts a write. Tokens of different stores cannot be compared.
 */
export interface Fence {
  readonly clusterId: bigint;
  readonly token: FencingToken;
}
