const header = '-----BEGIN CERTIFICATE-----';
const footer = '-----END CERTIFICATE-----';
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** The certificates in a PEM file, each as PEM. Anything else in the file, such as a private key, is dropped. */
export function certificatesIn(pem: string): string[] {
  return pem.match(new RegExp(`${header}[A-Za-z0-9+/=\\s]+${footer}`, 'g')) ?? [];
}

/** One PEM certificate as base64url, which needs no escaping in a URL. */
export function compactCertificate(pem: string): string {
  const base64 = pem.replace(header, '').replace(footer, '').replace(/[\s=]/g, '');
  return base64.replaceAll('+', '-').replaceAll('/', '_');
}

/** Reverses {@link compactCertificate}. Undefined for a text that is not one complete certificate. */
export function expandCertificate(text: string): string | undefined {
  if (!/^[\w-]{8,}$/.test(text) || !hasDeclaredLength(text)) return undefined;
  const base64 = text.replaceAll('-', '+').replaceAll('_', '/');
  const lines = base64.padEnd(Math.ceil(base64.length / 4) * 4, '=').replace(/.{1,64}/g, '$&\n');
  return `${header}\n${lines}${footer}`;
}

/** OpenSSL silently ignores a truncated CA certificate. DER starts with the length, which reveals one. */
function hasDeclaredLength(text: string): boolean {
  const start = [...text.slice(0, 8)].reduce((bits, digit) => bits * 64 + alphabet.indexOf(digit), 0);
  const [tag, form, high = 0, low = 0] = [5, 4, 3, 2].map((at) => Math.floor(start / 256 ** at) % 256);
  const bytes = form === 0x81 ? 3 + high : form === 0x82 ? 4 + high * 256 + low : 0;
  return tag === 0x30 && text.length === Math.ceil((bytes * 4) / 3);
}
