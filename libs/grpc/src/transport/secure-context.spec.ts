import { rootCertificates } from 'node:tls';
import { expect, it } from 'vitest';
import { clientSecureContext } from './secure-context.js';

it('reuses the context of the same options until their certificates change', () => {
  const options = { ca: Buffer.alloc(8_192, '\n') };
  options.ca.write(rootCertificates[0]);
  const first = clientSecureContext(options);
  expect(clientSecureContext(options)).toBe(first);
  options.ca.fill('\n').write(rootCertificates[1]);
  expect(clientSecureContext(options)).not.toBe(first);
});
