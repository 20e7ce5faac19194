import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { LockProcess } from '../e2e/cli/lock-process.js';
import { temporaryFolder } from '../e2e/grpc-interop/command.js';
import { conclaveProgram, freePorts, MemberProcess } from '../members/member-process.js';

const folder = temporaryFolder();
let member: MemberProcess;

beforeAll(async () => {
  member = await MemberProcess.create('conclave');
  await member.start();
});

afterAll(async () => {
  await member.remove();
  folder.remove();
});

/** Moves the debugger from its default port without starting it. */
const anyPort = '--inspect-port=127.0.0.1:0';

function lock(test: TestContext, flags: string, script: string, nodeOptions = anyPort): LockProcess {
  const environment = { NODE_OPTIONS: nodeOptions };
  return new LockProcess(test, `--endpoints=${member.address} ${flags}`, script, { environment });
}

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

describe('SIGUSR1', () => {
  it('is ignored while conclave lock waits, and forwarded while the command runs', async (test) => {
    const holder = lock(test, 'standby', 'echo holding; read x');
    await holder.prints('holding');
    const script = "trap 'echo USR1; exit 0' USR1; echo running; while :; do sleep 1; done";
    const standby = lock(test, 'standby --wait', script);
    await standby.prints('waiting for lock');
    standby.child.kill('SIGUSR1');
    holder.child.stdin.end();
    await standby.prints('running');
    standby.child.kill('SIGUSR1');
    expect(await standby.result()).toMatchObject({ status: 0, stdout: 'running\nUSR1\n' });
    expect(standby.stderr).not.toContain('Debugger');
  });

  it('opens no debugger in a member', async (test) => {
    const [client = 0, peer = 0] = await freePorts(2);
    const flags = [
      `--data-dir=${join(folder.path, 'member')}`,
      `--listen-client-urls=http://127.0.0.1:${client}`,
      `--advertise-client-urls=http://127.0.0.1:${client}`,
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
    ];
    const server = spawn(process.execPath, [anyPort, conclaveProgram, 'server', ...flags]);
    test.onTestFinished(() => void server.kill('SIGKILL'));
    let stderr = '';
    server.stderr.on('data', (chunk) => (stderr += String(chunk)));
    await expect.poll(() => isListening(client)).toBe(true);
    server.kill('SIGUSR1');
    expect((await fetch(`http://127.0.0.1:${client}/livez`)).ok).toBe(true);
    server.kill('SIGTERM');
    await once(server, 'close');
    expect(stderr).not.toContain('Debugger');
  });

  it('leaves no debugger open if it arrives while Node.js starts', async (test) => {
    const [port = 0] = await freePorts(1);
    const preload = join(folder.path, 'early-signal.cjs');
    writeFileSync(preload, "process.kill(process.pid, 'SIGUSR1'); while (!require('node:inspector').url());");
    const options = `--inspect-port=127.0.0.1:${port} --require=${preload}`;
    const run = lock(test, 'early', 'echo running; read x', options);
    await run.prints('running');
    expect(run.stderr).toContain('Debugger listening');
    expect(await isListening(port)).toBe(false);
  });
});

it('--inspect opens the debugger', async (test) => {
  const [port = 0] = await freePorts(1);
  const run = lock(test, 'inspected', 'echo running; read x', `--inspect=127.0.0.1:${port}`);
  await run.prints('running');
  expect(await isListening(port)).toBe(true);
});
