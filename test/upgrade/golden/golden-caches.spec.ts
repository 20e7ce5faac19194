import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient, fileCache } from '@conclave/client';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parseClaim } from '../../../libs/client/src/handover/claim-files.js';
import { conclaveProgram, repositoryRoot } from '../../members/member-process.js';
import { extract, readCenterRecord, versionsSince } from './archive.js';
import {
  beginOutage,
  type Credentials,
  type EntryPoint,
  entryPoints,
  type Outage,
  replaceEndpoints,
  startApplication,
  web,
} from './cache-content.js';

const build = {
  preload: join(repositoryRoot, 'libs/client/dist/preload/register.js'),
  program: conclaveProgram,
};
/** The files with the newest release that only one entry point writes, and those with the encrypted data keys. */
const ownFiles: Record<EntryPoint, RegExp> = { preload: /^(schema|keys)\+/, run: /^run\+(config|keys)\+/ };

let outage: Outage;
let folder: string;

beforeAll(async () => {
  outage = await beginOutage();
});
afterAll(() => outage[Symbol.asyncDispose]());
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-golden-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Subscribes to the namespace with the SDK's cache of the extracted archive. */
function startSdk(endpoint: string): { readonly tree: () => unknown; readonly warnings: readonly string[] } {
  const { env, app, namespace } = web;
  const { appKey } = readCenterRecord(folder).cacheCredentials!;
  const warnings: string[] = [];
  const onWarning = ({ code, message }: { readonly code: string; readonly message: string }): void =>
    void warnings.push(`${code}: ${message}`);
  const cache = fileCache({ directory: join(folder, 'caches/sdk'), onWarning });
  const client = createClient({
    endpoints: [endpoint],
    config: { env, app, appKey, environment: {}, cache, start: { timeout: '100ms' } },
    onWarning,
  });
  onTestFinished(() => client.close({ drain: '1s' }));
  client.config.document$(namespace).subscribe({ error: () => undefined });
  return { tree: () => client.config.current(namespace)?.tree, warnings };
}

describe.for(versionsSince('0.5.0'))('without the store, the caches of %s', (version) => {
  let credentials: Credentials;

  beforeEach(() => {
    extract(version, folder);
    replaceEndpoints(join(folder, 'caches'), outage.address);
    credentials = readCenterRecord(folder).cacheCredentials!;
  });

  const cacheHomeOf = (entryPoint: EntryPoint): string => join(folder, 'caches', entryPoint);
  const start = (entryPoint: EntryPoint): Promise<unknown> =>
    startApplication({ entryPoint, build, credentials, outage, cacheHome: cacheHomeOf(entryPoint) });

  it('start the SDK with a base namespace and a secret', async () => {
    const { tree, warnings } = startSdk(outage.address);
    await expect.poll(tree).toEqual({ region: 'eu', pool: { size: 2 }, db: { password: 'second-secret' } });
    expect(warnings.join('\n')).not.toContain('cache-unusable');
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

describe.for(versionsSince('0.6.0'))('the SDK with the files of %s', (version) => {
  beforeEach(() => extract(version, folder));

  it('ignores the cache if it has other endpoints', async () => {
    const { tree, warnings } = startSdk(outage.address);
    await expect.poll(() => warnings.join('\n')).toMatch(/saved for the endpoints 127\.0\.0\.1:\d+.*, not/);
    expect(tree()).toBeUndefined();
  });

  it('reads the claim of a handover', () => {
    const { clusterId, leaseId, key, token } = readCenterRecord(folder).claim!;
    expect(parseClaim(readFileSync(join(folder, 'handover.claim'), 'utf8'))).toEqual({
      clusterId: BigInt(clusterId),
      leaseId: BigInt(leaseId),
      keys: [key],
      revision: BigInt(token),
    });
  });
});
