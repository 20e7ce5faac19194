// The cache files of the app `web`. Each entry point has its own folder, so that none can use the file of another.
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type CenterClient } from '@conclave/center-api';
import { type MemberProcess, repositoryRoot } from '../../members/member-process.js';
import {
  latestRelease,
  loadReleasedSdk,
  releasedPackages,
  releasedProgram,
} from '../../members/released-program.js';
import { until } from '../../production/until.js';

export const entryPoints = ['preload', 'run'] as const;
export type EntryPoint = (typeof entryPoints)[number];

export interface Credentials {
  readonly token: string;
  readonly appKey: string;
}

export interface Start {
  readonly entryPoint: EntryPoint;
  /** The preload module and the executable of one build. */
  readonly build: { readonly preload: string; readonly program: string };
  readonly cacheHome: string;
  readonly credentials: Credentials;
  readonly outage: Outage;
  /** Undefined for a start without the store. */
  readonly address?: string;
  readonly fails?: boolean;
}

export const web = { env: 'prod', app: 'web', namespace: 'env' } as const;

/** An address at which a store is unreachable. */
export interface Outage extends AsyncDisposable {
  readonly address: string;
}

/** Occupies a free port and closes every connection, so that no client reaches another server there. */
export async function beginOutage(): Promise<Outage> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { address: `127.0.0.1:${port}`, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

/** A cache is used only with one of its endpoints, and those of a recording may now belong to another server. */
export function replaceEndpoints(folder: string, address: string): void {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  for (const path of names.filter((name) => name.endsWith('.cache')).map((name) => join(folder, name))) {
    const [, header, body] = /^(.*)\n(.*)\n$/.exec(readFileSync(path, 'utf8'))!;
    const changed = body.replace(/"endpoints":\[.*?]/, `"endpoints":["${address}"]`);
    writeFileSync(path, `${header.replace(sha256Of(body), sha256Of(changed))}\n${changed}\n`);
  }
}

function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Runs the application, and returns the variables that it got. */
export async function startApplication(start: Start): Promise<unknown> {
  const { entryPoint, build, cacheHome, credentials, outage, address, fails } = start;
  const query = [
    `env=${web.env}`,
    `app=${web.app}`,
    `token=${encodeURIComponent(credentials.token)}`,
    `key=${encodeURIComponent(credentials.appKey)}`,
    'vars=REGION,POOL_SIZE,DB_PASSWORD',
  ].join('&');
  const timeout = address === undefined ? '100ms' : '60s';
  const endpoints = address === undefined ? [outage.address] : [address, outage.address];
  const exitCode = fails === true ? 1 : 0;
  // The names of the cache files contain the command, and the executable of Node.js can have any name.
  const command = ['/bin/sh', '-c', 'exec "$0" main.cjs', process.execPath];
  const words =
    entryPoint === 'preload'
      ? ['--import', build.preload, 'main.cjs']
      : [build.program, 'run', `--start-timeout=${timeout}`, '--instance-id=run', '--', ...command];
  const child = spawn(process.execPath, words, {
    cwd: join(repositoryRoot, 'test/upgrade/golden/application'),
    timeout: 120_000,
    env: {
      CONCLAVE_URL: `conclave://${endpoints.join(',')}?${query}`,
      ...(entryPoint === 'preload' && { CONCLAVE_SCHEMA: 'schema.cjs' }),
      CONCLAVE_START_TIMEOUT: timeout,
      XDG_CACHE_HOME: cacheHome,
      EXIT_CODE: String(exitCode),
    },
  });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
  const status = child.exitCode;
  if (status !== exitCode || stdout === '')
    throw new Error(`the ${entryPoint} application exited with ${status}:\n${stderr}`);
  return JSON.parse(stdout);
}

/** Every cache has the second release. The preload and `conclave run` have run only with the first. */
export async function recordCaches(
  member: MemberProcess,
  center: CenterClient,
  folder: string,
): Promise<Credentials> {
  const { env, app, namespace } = web;
  await using outage = await beginOutage();
  await center.createApp({ name: app });
  await center.createNamespace(app, { name: namespace });
  await center.saveDraft(web, { content: '', extends: ['platform/defaults'], seen: '0' });
  const release = async (size: number, password: string): Promise<void> => {
    await center.editDraft(web, { set: { 'pool.size': size } });
    await center.secrets.set(web, [{ path: 'db.password', value: password }]);
    await center.release({ env, documents: [{ app, namespace }] });
  };
  await release(1, 'first-secret');
  const credentials = {
    token: (await center.createAppToken({ app, env, rights: [] })).token,
    appKey: (await center.secrets.revealAppKey(web)).value,
  };
  const build = {
    preload: join(releasedPackages(latestRelease), 'client/dist/register.js'),
    program: releasedProgram(latestRelease),
  };
  const startAll = async (options: Pick<Start, 'address' | 'fails'>): Promise<void> => {
    for (const entryPoint of entryPoints)
      await startApplication({
        entryPoint,
        build,
        credentials,
        outage,
        cacheHome: join(folder, entryPoint),
        ...options,
      });
  };
  await startAll({ address: member.address });
  await release(2, 'second-secret');
  await recordSdkCache(member, credentials, join(folder, 'sdk'));
  await startAll({ address: member.address, fails: true });
  // Starts without the store alternate between both releases, until one succeeds.
  await startAll({ fails: true });
  await startAll({});
  return credentials;
}

async function recordSdkCache(
  { address }: MemberProcess,
  { token, appKey }: Credentials,
  directory: string,
): Promise<void> {
  const sdk = loadReleasedSdk(latestRelease);
  const [username, password] = token.split(':');
  const { env, app, namespace } = web;
  const client = sdk.createClient({
    endpoints: [address],
    auth: { username, password },
    config: { env, app, appKey, instanceId: 'sdk', environment: {}, cache: sdk.fileCache({ directory }) },
  });
  try {
    client.config.document$(namespace).subscribe();
    await until('the release', () => client.config.current(namespace) !== undefined);
  } finally {
    await client.close();
  }
}
