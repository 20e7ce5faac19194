import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { checkAuthorities, checkKeyPair, type NamedFile } from './certificate-error.js';

const file = (path: string, content: string | Buffer): NamedFile => ({ path, content: Buffer.from(content) });

/** A self-signed certificate, whose key does not exist any more. Only its form matters. */
const certificate = file(
  'a.crt',
  `-----BEGIN CERTIFICATE-----
MIIBbzCCARWgAwIBAgIUGRq8IMV5Lsp4wktQT6/8CuPLGzswCgYIKoZIzj0EAwIw
DDEKMAgGA1UEAwwBYTAgFw0yNjEyMTgxNzUzMzVaGA8yMTI2MTEyNDE3NTMzNVow
DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIZ8VWRbcWC9
ZuCA5sR47NPGsLuh6kJPIXDZ2+oSl0pVZhx7lSo+ZfjVvFBW7xy0ENMoCB18Oidr
Xjf9bDNsFDWjUzBRMB0GA1UdDgQWBBSfMpsE4CgQwRkxF54ZbWmCCTP+5TAfBgNV
HSMEGDAWgBSfMpsE4CgQwRkxF54ZbWmCCTP+5TAPBgNVHRMBAf8EBTADAQH/MAoG
CCqGSM49BAMCA0gAMEUCIFcIV9XG0rZfACNj4005RPN/dN+ZT8Pg7h7KdP42riZn
AiEAh15ZjuYWnTxAuejf/QL1Q8Q9MHsn11UHwZVS2D/kdKU=
-----END CERTIFICATE-----`,
);
const key = (passphrase?: string): string =>
  generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
    .privateKey.export({
      type: 'pkcs8',
      format: 'pem',
      ...(passphrase === undefined ? {} : { cipher: 'aes-256-cbc', passphrase }),
    })
    .toString();

describe('files of which no TLS can be made', () => {
  it.each([
    [file('a.crt', 'x'), file('a.key', key()), /^a\.crt contains no certificate in PEM format$/],
    [certificate, file('a.key', 'x'), /^a\.key contains no private key in PEM format$/],
    [certificate, file('a.key', key('secret')), /^the key a\.key is encrypted; `openssl pkey -in a\.key/],
    [certificate, file('b.key', key()), /^the key b\.key does not match the certificate a\.crt$/],
  ])('are named: certificate and key %#', (cert, keyFile, expected) => {
    expect(() => checkKeyPair(cert, keyFile)).toThrow(expected);
  });

  it('are named: authorities', () => {
    expect(() => checkAuthorities(file('ca.pem', key()))).toThrow(/^ca\.pem contains no CA certificate/);
    checkAuthorities(certificate);
  });
});
