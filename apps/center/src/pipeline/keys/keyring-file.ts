import { Buffer } from 'node:buffer';
import { createHash, randomBytes } from 'node:crypto';
import { link, mkdir, open, readFile, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { CenterError } from '@conclave/center-api';
import { type NamedKey } from '@conclave/client';
import { decodeText } from '@conclave/config-model';
import { type KeyringReader } from '../../platform/runtime/runtime.js';

export const keyBytes = 32;

const header = `# The master keys of a Conclave config center, one per line.
# Back up this file separately from snapshots. Without it, secrets cannot be recovered.
`;

export function secretsDisabled(problem: string): CenterError {
  const message = `secret operations are disabled, and nothing was changed: ${problem}`;
  return new CenterError({ code: 'invalid', reason: 'no-master-key', message });
}

/** Undefined when the file does not exist. @throws CenterError (rejects) that never quotes the file. */
export async function readKeyringFile(
  path: string,
  reader: KeyringReader = { readFile },
): Promise<readonly NamedKey[] | undefined> {
  let text: string;
  try {
    text = decodeText(await reader.readFile(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    throw secretsDisabled(`the keyring ${path} cannot be read (${code}); check its type and permissions`);
  }
  const keys = text.split('\n').flatMap((line, index) => {
    const key = line.trim();
    if (key === '' || key.startsWith('#')) return [];
    if (/^[A-Za-z0-9+/_-]{43}=?$/.test(key)) return [masterKeyOf(Buffer.from(key, 'base64'))];
    throw secretsDisabled(`line ${index + 1} of the keyring ${path} is not 32 bytes in base64; correct it`);
  });
  if (keys.length > 0) return keys;
  throw secretsDisabled(`the keyring ${path} is empty; add a key with \`openssl rand -base64 32\``);
}

/** The file is durable before any key is wrapped with it, and an existing one is never replaced. */
export async function createKeyringFile(path: string): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}`;
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  try {
    await synced(temporary, `${header}${randomBytes(keyBytes).toString('base64')}\n`);
    await link(temporary, path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
  } finally {
    await rm(temporary, { force: true });
  }
  await synced(dirname(path));
  await synced(dirname(dirname(path)));
}

async function synced(path: string, content?: string): Promise<void> {
  const file = await open(path, content === undefined ? 'r' : 'wx', 0o600);
  try {
    if (content !== undefined) await file.writeFile(content);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** A master key's ID is its fingerprint, so two files can never give one ID to different keys. */
function masterKeyOf(bytes: Uint8Array): NamedKey {
  return { id: `mk-${createHash('sha256').update(bytes).digest('hex').slice(0, 16)}`, bytes };
}
