import { readFile } from 'node:fs/promises';
import { UsageError } from '../exit-codes.js';
import { type Terminal } from '../terminal.js';
import { type SharedFlags } from './options.js';

/** The contents of PEM files. */
export interface TlsMaterial {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

const sources = [
  { field: 'ca', flag: 'cacert', variable: 'CONCLAVE_CACERT' },
  { field: 'cert', flag: 'cert', variable: 'CONCLAVE_CERT' },
  { field: 'key', flag: 'key', variable: 'CONCLAVE_KEY' },
] as const;

type TlsFiles = Pick<SharedFlags, 'cacert' | 'cert' | 'key'>;

/**
 * Returns the paths that flags or variables name. The variables do not apply to `http://` addresses, so that
 * one shell can reach both kinds of server.
 *
 * @throws UsageError
 */
export function tlsFiles(
  flags: TlsFiles,
  environment: Terminal['environment'],
  addresses: readonly string[],
): TlsFiles {
  const isPlain = addresses.every((address) => /^\s*http:\/\//i.test(address));
  const files: { -readonly [Flag in keyof TlsFiles]: string } = {};
  for (const { flag, variable } of sources) {
    if (isPlain && flags[flag])
      throw new UsageError(`--${flag} cannot be used with an http:// address; use https://`);
    const path = flags[flag] ?? environment[variable];
    if (path && !isPlain) files[flag] = path;
  }
  return files;
}

/**
 * Reads and validates the files of {@link tlsFiles}. Returns undefined when there are none.
 *
 * @param urlCa the certificates of CONCLAVE_URL, which rank between `--cacert` and CONCLAVE_CACERT.
 * @throws UsageError
 */
export async function readTls(
  flags: TlsFiles,
  environment: Terminal['environment'],
  addresses: readonly string[],
  urlCa?: readonly string[],
): Promise<TlsMaterial | undefined> {
  const files = tlsFiles(flags, environment, addresses);
  const material: { -readonly [Field in keyof TlsMaterial]: Buffer } = {};
  for (const { field, flag, variable } of sources) {
    const path = files[flag];
    if (field === 'ca' && urlCa !== undefined && !flags.cacert) material.ca = Buffer.from(urlCa.join('\n'));
    else if (path) material[field] = await readPem(flags[flag] === undefined ? variable : `--${flag}`, path);
  }
  if (Object.keys(material).length === 0) return undefined;
  checkKeyPair(material);
  return material;
}

async function readPem(source: string, path: string): Promise<Buffer> {
  const content = await readFile(path).catch(({ code, message }: NodeJS.ErrnoException) => {
    if (code === 'EISDIR') throw new UsageError(`${source}: ${path} is a directory; pass a PEM file`);
    throw new UsageError(`${source}: cannot read ${path} (${message})`);
  });
  if (!content.includes('-----BEGIN ')) throw new UsageError(`${source}: ${path} is not a PEM file`);
  return content;
}

function checkKeyPair(material: TlsMaterial): void {
  if ((material.cert === undefined) !== (material.key === undefined))
    throw new UsageError('a client certificate requires both --cert and --key');
  try {
    // An `import` would load TLS and the root certificates for every command.
    process.getBuiltinModule('node:tls').createSecureContext(material);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new UsageError(`--key must be an unencrypted private key that matches --cert (${reason})`);
  }
}

/** Patterns of the error codes and messages of Node.js and OpenSSL. */
const remedies: readonly (readonly [RegExp, string])[] = [
  [
    /CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/,
    'the server certificate is expired or not yet valid; renew it, or check the clock',
  ],
  [/ALTNAME_INVALID/, 'the server certificate is for another host; use a name that it lists'],
  [
    /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)|CERT_SIGNATURE/,
    'the server certificate is not trusted; pass its CA certificate with --cacert',
  ],
  [
    /alert[ _].*(certificate|unknown[ _]ca|access[ _]denied)/i,
    'the server requires a valid client certificate; pass --cert and --key',
  ],
  [/wrong[ _]version[ _]number|packet[ _]length[ _]too[ _]long/i, 'the server does not use TLS; use http://'],
];

/** Explains a TLS failure among the causes of an error, in terms of the flags. */
export function tlsRemedy(error: Error): string | undefined {
  for (let cause: unknown = error.cause; cause instanceof Error; cause = cause.cause) {
    const text = `${'code' in cause ? String(cause.code) : ''} ${cause.message}`;
    const found = remedies.find(([pattern]) => pattern.test(text));
    if (found !== undefined) return found[1];
  }
  return undefined;
}
