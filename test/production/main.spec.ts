import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclaveProgram, repositoryRoot } from '../members/member-process.js';
import { isRunning } from '../e2e/cli/lock-process.js';
import { runCommand } from '../e2e/server/command.js';
import { RunningCommand } from '../e2e/server/running-command.js';

const main = join(repositoryRoot, 'test/dist/production/main.js');

it.each([
  ['--conclave=no-such-file', 'is not a file'],
  ['--restart-after=soon', 'must be between'],
])('npm run fixture rejects %s', async (argument, message) => {
  const { code, stderr } = await runCommand(process.execPath, [main, argument]);
  expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
});

describe('npm run fixture', () => {
  let command: RunningCommand;
  const pids = (): number[] => [...command.output.matchAll(/pid (\d+)/g)].map(([, pid]) => Number(pid));
  const logs = (): string[] => [...command.output.matchAll(/ log (.+)/g)].map(([, file]) => file!);

  /** The lines below a heading of the summary. */
  const section = (heading: string): string =>
    new RegExp(`^${heading}.*\n((?: {2}.*\n)+)`, 'm').exec(command.output)![1]!;

  beforeAll(async () => {
    const options = [`--conclave=${conclaveProgram}`, '--restart-after=1', '--flag=--bcrypt-cost=4'];
    command = new RunningCommand(process.execPath, [main, ...options]);
    for (const step of ['Creating root', 'Creating the teams', 'Starting instances', 'Ready.'])
      await command.says(step);
  });
  afterAll(() => command.stop());

  it('prints commands that you can paste into one shell', async () => {
    const { stdout, stderr } = await runCommand('sh', ['-ec', section('CLI') + section('New instance')]);
    expect(stdout.toString(), stderr).toMatch(/level: info[^]*\nshop-dev-db-password\n$/);
  });

  it('restarts a killed member, and keeps its log', async () => {
    process.kill(pids()[2]!, 'SIGKILL');
    await command.says('m3 exited with SIGKILL');
    await command.says('m3 is ready');
    expect(readFileSync(logs()[2]!, 'utf8').match(/ready to serve client requests/g)).toHaveLength(2);
  });

  it('stops the members and removes its files on SIGINT', async () => {
    expect(pids().filter(isRunning)).toHaveLength(3);
    await command.stop('SIGINT');
    expect(pids().filter(isRunning)).toEqual([]);
    expect(existsSync(dirname(logs()[0]!))).toBe(false);
  });
});
