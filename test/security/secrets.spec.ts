import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { CenterSupervisor } from '../../apps/server/src/supervisor/center-supervisor.js';
import { shownCommandLine } from '../../apps/server/src/http-api/shown-command-line.js';

const secret = 'canary-of-a-password';

it.runIf(existsSync('/proc/self'))(
  'the config center of a member has no secret on its command line, which everybody on the machine can read',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-secrets-'));
    const program = join(folder, 'center.mjs');
    writeFileSync(
      program,
      "process.send({ kind: 'ready' }); process.on('disconnect', () => process.exit());",
    );
    const messages: unknown[] = [];
    const log = (message: string, fields?: object): void => void messages.push(message, fields);
    const center = new CenterSupervisor({
      version: '1',
      history: { releases: 1, auditDays: 1 },
      index: `postgres://center:${secret}@127.0.0.1/center`,
      logger: { info: log, warn: log },
      takeHttp2: (pipe) => pipe.destroy(),
      program: pathToFileURL(program),
    });
    await center.ready();
    const commandLines = readdirSync('/proc').flatMap(commandLineOf);
    await center.stop();
    rmSync(folder, { recursive: true });
    expect(commandLines.filter((line) => line.includes(program))).toHaveLength(1);
    expect(commandLines.filter((line) => line.includes(secret))).toEqual([]);
    expect(JSON.stringify(messages)).not.toContain(secret);
  },
);

function commandLineOf(pid: string): string[] {
  if (!/^\d+$/.test(pid)) return [];
  try {
    return [readFileSync(`/proc/${pid}/cmdline`, 'utf8')];
  } catch {
    return []; // The process has ended.
  }
}

it('/debug/vars shows the command line without the secrets of URLs', () => {
  const urls = [
    `--center-database=postgres://center:${secret}@db.example/center?sslmode=require`,
    `postgres://center:p@${secret}@db.example/center`,
    `postgres:///center?user=center&password=${secret}&host=/run/postgresql`,
  ];
  expect(shownCommandLine(['conclave', ...urls, '--cors=https://a.example'])).toEqual([
    'conclave',
    '--center-database=postgres://***@db.example/center?sslmode=require',
    'postgres://***@db.example/center',
    'postgres:///center?user=center&password=***&host=/run/postgresql',
    '--cors=https://a.example',
  ]);
});
