import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { postgresPrograms, PostgresServer } from './postgres-server.js';

/** Compiles only this example, without the type check that `npm run example` spends most of its time on. */
function compileInto(folder: string): void {
  const sources = join(repositoryRoot, 'examples/money-transfer/src');
  // A bundle starts faster than the SDK's modules, and the example starts many workers.
  buildSync({
    entryPoints: [join(sources, '*.ts')],
    outdir: folder,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    external: ['pg', 'rxjs', 'yaml'],
  });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
}

describe.skipIf(postgresPrograms === undefined).concurrent('money transfers (install postgresql)', () => {
  let folder: string;
  let member: MemberProcess;
  let postgres: PostgresServer;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'money-transfer-'));
    compileInto(folder);
    member = await MemberProcess.create('conclave');
    [, postgres] = await Promise.all([member.start(), PostgresServer.start()]);
  });

  afterAll(async () => {
    await Promise.all([member.remove(), postgres.end()]);
    rmSync(folder, { recursive: true });
  });

  function run(test: TestContext, settings: NodeJS.ProcessEnv): Promise<[number | null, string]> {
    const env = {
      CONCLAVE_ENDPOINTS: member.address,
      PGHOST: postgres.folder,
      PGUSER: 'postgres',
      HOME: folder,
      ...settings,
    };
    return new Promise((resolve) => {
      const child = execFile(process.execPath, [join(folder, 'main.js')], { env }, (_, stdout, stderr) =>
        resolve([child.exitCode, stdout + stderr]),
      );
      test.onTestFinished(() => void child.kill());
    });
  }

  it('keep the total and do not deadlock under pauses and kills', async (test) => {
    const result = await run(test, { ROUNDS: process.env['CONCLAVE_FULL'] === '1' ? '6' : '1' });
    test.expect(result).toEqual([0, test.expect.stringMatching(/total is still 50000000 .* rejected [1-9]/)]);
  });

  it('change the total without the gate', async (test) => {
    const result = await run(test, { GATE: 'off' });
    test.expect(result).toEqual([1, test.expect.stringContaining('the total changed from 50000000')]);
  });
});
