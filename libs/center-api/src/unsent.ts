const systemCalls: readonly unknown[] = ['connect', 'getaddrinfo'];

/** Patterns of the error codes and messages of Node.js, its `fetch` and OpenSSL. */
const beforeSending: readonly RegExp[] = [
  /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT/,
  /ERR_INVALID_(URL|PROTOCOL)|bad port|unknown scheme|URL that includes credentials/,
  /CERT_|SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)|INVALID_(CA|PURPOSE)/,
  /before secure TLS connection|ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)/,
  // In TLS 1.3 these arrive after the client has written, but the server has read none of it.
  /alert[ _].*(certificate|unknown[ _]ca|access[ _]denied|handshake[ _]failure|protocol[ _]version)/i,
];

/** True if an error of `fetch` proves that no server received the request. Browsers give no such proof. */
export function isUnsent(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // A host with several addresses has one error for each.
  if (error instanceof AggregateError) return error.errors.length > 0 && error.errors.every(isUnsent);
  if ('syscall' in error && systemCalls.includes(error.syscall)) return true;
  const text = `${'code' in error ? String(error.code) : ''} ${error.message}`;
  return beforeSending.some((pattern) => pattern.test(text)) || isUnsent(error.cause);
}
