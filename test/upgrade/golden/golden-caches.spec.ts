import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient, fileCache } from '@conclave/client';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, repositoryRoot } from '../../members/member-process.js';
import { extract, readCenterRecord } from './archive.js';
import {
  type Credentials,
  type EntryPoint,
  entryPoints,
  startApplication,
  unusedAddress,
  web,
} from './cache-content.js';
import { versionsSince } from './center-content.js';

const build = {
  preload: join(repositoryRoot, 'libs/client/dist/preload/register.js'),
  program: conclaveProgram,
};
/** The files with the newest release that only one entry point writes, and those with the encrypted data keys. */
const ownFiles: Record<EntryPoint, RegExp> = { preload: /^(schema|keys)\+/, run: /^run\+(config|keys)\+/ };

describe.for(versionsSince('0.5.0'))('without the store, the caches of %s', (version) => {
  let folder: string;
  let credentials: Credentials;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-golden-'));
    extract(version, folder);
    credentials = readCenterRecord(folder).cacheCredentials!;
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const cacheHomeOf = (entryPoint: EntryPoint): string => join(folder, 'caches', entryPoint);
  const start = (entryPoint: EntryPoint): Promise<unknown> =>
    startApplication({ entryPoint, build, credentials, cacheHome: cacheHomeOf(entryPoint) });

  it('start the SDK with a base namespace and a secret', async () => {
    const { env, app, namespace } = web;
    const warnings: string[] = [];
    const onWarning = ({ code }: { readonly code: string }): void => void warnings.push(code);
    const cache = fileCache({ directory: join(folder, 'caches/sdk'), onWarning });
    const client = createClient({
      endpoints: [await unusedAddress()],
      config: { env, app, appKey: credentials.appKey, environment: {}, cache, start: { timeout: '100ms' } },
      onWarning,
    });
    onTestFinished(() => client.close({ drain: '1s' }));
    client.config.document$(namespace).subscribe();
    await expect
      .poll(() => client.config.current(namespace)?.tree)
      .toEqual({ region: 'eu', pool: { size: 2 }, db: { password: 'second-secret' } });
    expect(warnings).not.toContain('cache-unusable');
  });

  it.for(entryPoints)('start the entry point "%s" with the last release that has run', async (entryPoint) => {
    expect(await start(entryPoint)).toEqual({ REGION: 'eu', POOL_SIZE: '1', DB_PASSWORD: 'first-secret' });
  });

  it.for(entryPoints)(
    'start the entry point "%s" with the newest release from its own file',
    async (entryPoint) => {
      const directory = join(cacheHomeOf(entryPoint), 'conclave');
      for (const name of readdirSync(directory))
        if (!ownFiles[entryPoint].test(name)) rmSync(join(directory, name));
      expect(await start(entryPoint)).toEqual({ REGION: 'eu', POOL_SIZE: '2', DB_PASSWORD: 'second-secret' });
    },
  );
});
