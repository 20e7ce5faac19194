import { type Flag, InvalidFlagValue, textList } from '../flag.js';

/**
 * Cipher suites by the names that etcd's flag accepts (IANA's), with their names in OpenSSL. All of them
 * provide authenticated encryption and forward secrecy. etcd also has weaker ones.
 */
const suites: ReadonlyMap<string, string> = new Map([
  ['TLS_AES_128_GCM_SHA256', 'TLS_AES_128_GCM_SHA256'],
  ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384'],
  ['TLS_CHACHA20_POLY1305_SHA256', 'TLS_CHACHA20_POLY1305_SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305', 'ECDHE-RSA-CHACHA20-POLY1305'],
]);

/** All of them, as a list for OpenSSL. Node's own list has weaker ones. */
export const allCipherSuites = [...new Set(suites.values())].join(':');

const isOfTls13 = (name: string): boolean => name.startsWith('TLS_');
const suitesOfTls13 = [...suites.values()].filter(isOfTls13);

const list = textList(
  'cipher-suites',
  '',
  'TLS cipher suites allowed on the client and peer ports. All TLS 1.3 suites are allowed unless you list at least one.',
  { defaultNote: 'all suites with forward secrecy and authenticated encryption' },
);

/** The value is a list for OpenSSL, or empty for {@link allCipherSuites}. */
export const cipherSuites: Flag<string> = {
  ...list,
  expects: `a comma-separated subset of ${[...suites.keys()].join(', ')}`,
  parse(text) {
    const names = list.parse(text);
    const weak = names.filter((name) => !suites.has(name));
    if (weak.length > 0) throw new InvalidFlagValue(`unsupported or weak cipher suites: ${weak.join(', ')}`);
    const chosen = names.map((name) => suites.get(name) ?? '');
    // If only suites of older versions were chosen, all suites of TLS 1.3 are added. Otherwise TLS 1.3 would
    // be off.
    const further = chosen.length === 0 || chosen.some(isOfTls13) ? [] : suitesOfTls13;
    return [...chosen, ...further].join(':');
  },
};
