/**
 * Conclave's extension of AuthUserAddRequest: `bool is_random_password = 1000`, sent as the first field. etcd
 * ignores an unknown field, and hashes the password at its usual cost.
 */
const field: readonly number[] = [0xc0, 0x3e, 0x01];

/** Declares that the password of an encoded AuthUserAddRequest has 256 random bits, so it needs no slow hash. */
export function withRandomPassword(request: Uint8Array): Uint8Array {
  return Uint8Array.from([...field, ...request]);
}

/** True for a result of {@link withRandomPassword}. No name or password can imitate it, because a tag comes first. */
export function hasRandomPassword(request: Uint8Array): boolean {
  return field.every((byte, at) => request[at] === byte);
}
