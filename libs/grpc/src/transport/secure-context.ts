import { Buffer } from 'node:buffer';
import { constants } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { type ClientTlsOptions, type Pem, type ServerTlsOptions } from '../runtime.js';

interface CachedContext {
  readonly source: SecureContextOptions;
  readonly context: SecureContext;
}

const clientContexts = new WeakMap<ClientTlsOptions, CachedContext>();

/**
 * Parsing certificates is slow, and a client makes many attempts while servers restart.
 * The contents are compared because a caller can rotate a certificate inside the same object.
 */
export function clientSecureContext(options: ClientTlsOptions): SecureContext {
  const source = secureContextOptions(options);
  const cached = clientContexts.get(options);
  if (cached !== undefined && isDeepStrictEqual(cached.source, source)) return cached.context;
  const context = createSecureContext(source);
  // The default CAs can change while the process runs.
  if (source.ca !== undefined) clientContexts.set(options, { source, context });
  return context;
}

function copyOf(pem: Pem): string | Buffer {
  return typeof pem === 'string' ? pem : Buffer.from(pem);
}

export function secureContextOptions(options: ClientTlsOptions | ServerTlsOptions): SecureContextOptions {
  const { ca, cert, key, minVersion = 'TLSv1.2', maxVersion, cipherSuites } = options;
  return {
    minVersion,
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ...(ca === undefined ? {} : { ca: copyOf(ca) }),
    ...(cert === undefined ? {} : { cert: copyOf(cert) }),
    ...(key === undefined ? {} : { key: copyOf(key) }),
    ...(cipherSuites === undefined ? {} : { ciphers: cipherSuites, honorCipherOrder: true }),
    // A resumed session has only the client's own certificate. Those that lie between it and the root, and may
    // be revoked, are not sent again. So no session is resumed where certificates are examined.
    ...(options.admits === undefined ? {} : { secureOptions: constants.SSL_OP_NO_TICKET }),
  };
}
