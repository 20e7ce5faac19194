import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { RunningCommand } from './running-command.js';
import { hasProgram, MemberProcess, type MemberProcessOptions } from '../../members/member-process.js';

const started: MemberProcess[] = [];

afterEach(() => Promise.all(started.splice(0).map((member) => member.remove())));

async function create(options: MemberProcessOptions): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave', options);
  started.push(member);
  return member;
}

/** Starts the member through a shell with this redirection of its output. */
function redirected(redirection: string): Pick<MemberProcessOptions, 'wrapper'> {
  return { wrapper: ['bash', '-c', `exec "$@" ${redirection}`, 'bash'] };
}

/** Resolves when the member serves clients. It does not depend on the output. */
async function serving(member: MemberProcess): Promise<void> {
  const isWell = async (): Promise<void> => expect((await fetch(`${member.url}/livez`)).ok).toBe(true);
  await vi.waitFor(isWell, { timeout: 30_000, interval: 50 });
}

/** Makes a full pipe whose reader has stopped reading. */
function stoppedPipe(path: string): () => void {
  execFileSync('mkfifo', [path]);
  const reader = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  try {
    for (;;) writeSync(reader, Buffer.alloc(4_096));
  } catch (error) {
    expect(error).toMatchObject({ code: 'EAGAIN' });
  }
  return () => closeSync(reader);
}

const isFull = process.env['CONCLAVE_FULL'] === '1';
const outputs = [
  ['into a pipe that nobody reads any more', '2> >(head -c 1 >/dev/null)'],
  ['on a full disk', '2>/dev/full'],
  ['into a closed output', '2>&-'],
] as const;

describe.skipIf(process.platform !== 'linux')('a member whose log cannot be written', () => {
  it.each(isFull ? outputs : outputs.slice(0, 1))(
    'serves, and ends when it is told to: %s',
    async (_, redirection) => {
      const member = await create(redirected(redirection));
      const ended = member.startExpectingEnd();
      await serving(member);
      await member.stop('SIGTERM');
      expect(await ended).toBe(0);
    },
  );

  it('serves, and ends when it is told to: into a pipe whose reader has stopped', async () => {
    const member = await create(redirected('2>"$FIFO"'));
    const fifo = join(member.directory, 'fifo');
    const close = stoppedPipe(fifo);
    vi.stubEnv('FIFO', fifo);
    try {
      const ended = member.startExpectingEnd();
      await serving(member);
      await member.stop('SIGTERM');
      expect(await ended).toBe(0);
    } finally {
      vi.unstubAllEnvs();
      close();
    }
  });

  it('ends with a failure when it cannot start', async () => {
    const member = await create(redirected('2>/dev/full'));
    writeFileSync(member.dataDirectory, 'a file where the directory should be');
    expect(await member.startExpectingEnd()).toBe(1);
  });
});

describe.skipIf(!hasProgram('systemd-notify') || !hasProgram('socat'))('systemd', () => {
  it('is told when the member is ready, reads its certificates again, and stops', async () => {
    const name = `conclave-notify-${process.pid}`;
    const systemd = new RunningCommand('socat', ['-u', `ABSTRACT-RECV:${name}`, 'STDOUT']);
    const member = await create({ environment: { NOTIFY_SOCKET: `@${name}` } });
    try {
      await member.start();
      await systemd.says('READY=1');
      process.kill(member.pid, 'SIGHUP');
      await systemd.says('RELOADING=1');
      await vi.waitFor(() => expect(systemd.output.match(/READY=1/g)).toHaveLength(2), { timeout: 10_000 });
      expect(member.output).toContain('reloaded certificates');
      await member.stop('SIGTERM');
      await systemd.says('STOPPING=1');
    } finally {
      await systemd.stop();
    }
  });
});

describe.skipIf(!hasProgram('script'))('SIGHUP', () => {
  it('from a terminal that was closed ends the member', async () => {
    const pidFile = (directory: string): string => join(directory, 'pid');
    const inner = 'echo $$ >"$PID_FILE"; exec $COMMAND';
    const member = await create({
      wrapper: ['bash', '-c', `COMMAND="$*" exec script -qec '${inner}' /dev/null`, 'bash'],
    });
    vi.stubEnv('PID_FILE', pidFile(member.directory));
    const ended = member.startExpectingEnd();
    vi.unstubAllEnvs();
    await serving(member);
    const pid = Number(readFileSync(pidFile(member.directory), 'utf8'));
    // `script` owns the terminal, so the terminal disappears with it.
    await member.stop('SIGKILL');
    await ended;
    await vi.waitFor(() => expect(() => process.kill(pid, 0)).toThrow('ESRCH'), {
      timeout: 10_000,
      interval: 20,
    });
  });
});
