import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readSources, repositoryRoot } from './source-tree.js';

const server = readSources().filter((file) => !file.isSpec && /^apps\/(server|center)\//.test(file.path));

/** The files of the server whose text has one of these words. */
function filesWith(word: RegExp): string[] {
  return server.filter(({ text }) => word.test(text)).map(({ path }) => path);
}

it('test/security/README.md names tests that exist', () => {
  const page = readFileSync(join(repositoryRoot, 'test/security/README.md'), 'utf8');
  const named = [...page.matchAll(/`([\w./-]+\.spec\.ts)`/g)].map(([, path = '']) => path);
  expect(named.length).toBeGreaterThan(50);
  expect(named.filter((path) => !existsSync(join(repositoryRoot, path)))).toEqual([]);
  const [rules = ''] = page.split('## What needs no test');
  const rows = rules.split('\n').filter((line) => line.startsWith('| ') && !line.startsWith('| rule'));
  expect(rows.filter((row) => !row.includes('.spec.ts`'))).toEqual([]);
});

describe('the server', () => {
  it('opens ports for others in one place, with all checks', () => {
    expect(filesWith(/\bopenPort\(/)).toEqual([
      'apps/server/src/start/tls-context.ts',
      // The sockets of a config center lie in a folder of the member's user.
      'apps/server/src/supervisor/center-supervisor.ts',
    ]);
    expect(filesWith(/from 'node:(tls|https|http2)'/)).toEqual([
      // Only for the list of public root certificates. It opens no connection.
      'apps/center/src/identity/token/find-ca.ts',
      // Only outgoing requests to webhook receivers, sign-in providers and their proxy.
      'apps/center/src/platform/outgoing/outgoing-requests.ts',
      'apps/server/src/health-check/health-check.ts',
      // Only the verified requests of `conclave init root` to the local member.
      'apps/server/src/init/root-user.ts',
      'apps/server/src/start/certificate-error.ts',
    ]);
  });

  it('verifies every certificate but that of the process whose health it checks', () => {
    expect(filesWith(/rejectUnauthorized|insecureSkipVerify|NODE_TLS_REJECT/)).toEqual([
      'apps/server/src/health-check/health-check.ts',
    ]);
  });
});

describe('packages', () => {
  interface Locked {
    readonly link?: boolean;
    readonly integrity?: string;
    readonly hasInstallScript?: boolean;
  }
  const lock = JSON.parse(readFileSync(join(repositoryRoot, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, Locked>>;
  };
  const installed = Object.entries(lock.packages).filter(
    ([path, { link }]) => path.includes('node_modules/') && link !== true,
  );

  it('have a checksum', () => {
    expect(installed.length).toBeGreaterThan(100);
    expect(installed.filter(([, { integrity }]) => integrity === undefined).map(([path]) => path)).toEqual(
      [],
    );
  });

  it('run a program at their installation only if they are known to', () => {
    const running = installed.filter(([, { hasInstallScript }]) => hasInstallScript === true);
    expect(running.map(([path]) => path.replace(/^.*node_modules\//, '')).sort()).toEqual([
      '@scarf/scarf',
      'esbuild',
      'lmdb',
      'protobufjs',
    ]);
  });
});
