/** What a valid token says. */
export interface TokenClaims {
  readonly user: string;
  /** The auth revision at which the password was checked. */
  readonly authRevision: number;
  /** The end of the token in milliseconds since the Unix epoch. */
  readonly expiresAt: number;
}

/** Signs and verifies JSON web tokens, for members with `--auth-token=jwt`. */
export interface JsonWebTokens {
  /** Undefined when this member has only the public key. */
  readonly sign: ((user: string, authRevision: number) => Promise<string>) | undefined;
  /** Resolves with undefined when the token is not valid. */
  verify(token: string): Promise<TokenClaims | undefined>;
}
