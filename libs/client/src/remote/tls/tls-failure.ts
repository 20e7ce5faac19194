import { TlsError, type TlsProblem } from '../../base/errors.js';

const authorityCodes: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_UNTRUSTED',
  'CERT_SIGNATURE_FAILURE',
]);

const remedies: Readonly<Record<Exclude<TlsProblem, 'files'>, string>> = {
  expired: 'renew the certificate of the member, or check the clock of this machine',
  'wrong-host': 'connect to a name that the certificate covers, or set tls.serverName',
  'unknown-authority':
    'set tls.ca or tls.caFile to the certificate authority (CA) that signed it, or create a new connection URL if the CA was replaced',
  'client-certificate':
    'set tls.cert and tls.key (or certFile and keyFile) to a certificate signed by a CA that the member trusts',
  'not-tls': 'use http:// if it is meant to be unencrypted',
};

/**
 * Returns a TlsError with a remedy when a connection failed because of TLS; undefined for all other failures.
 */
export function tlsFailure(error: unknown, endpoint: string): TlsError | undefined {
  for (let at: unknown = error; at instanceof Error; at = at.cause) {
    if (at instanceof TlsError) return at;
    const problem = problemOf(at);
    if (problem === undefined) continue;
    return new TlsError(problem, `${endpoint}: ${at.message.trim()}; ${remedies[problem]}`, {
      cause: error,
      endpoint,
    });
  }
  return undefined;
}

function problemOf(error: Error): Exclude<TlsProblem, 'files'> | undefined {
  const { message } = error;
  // Errors of gRPC calls have a number as their code.
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') return 'expired';
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return 'wrong-host';
  if (authorityCodes.has(code)) return 'unknown-authority';
  // OpenSSL's error has a code of its own when it occurred while reading. While writing the code is EPROTO,
  // and only the text names the error.
  const said = code === 'EPROTO' ? message : code.replaceAll('_', ' ');
  if (/alert .*certificate|alert unknown ca|alert access denied/i.test(said)) return 'client-certificate';
  if (/wrong version number|packet length too long/i.test(said)) return 'not-tls';
  return undefined;
}
