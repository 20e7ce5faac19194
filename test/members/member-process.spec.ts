import { expect, it, onTestFinished, vi } from 'vitest';
import { MemberProcess } from './member-process.js';

it('prints the status and the log of a member only if it ends unexpectedly', async () => {
  const printed = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => printed.mockRestore());
  const member = await MemberProcess.create('conclave');
  onTestFinished(() => member.remove());

  await member.start();
  await member.stop('SIGKILL');
  await member.start();
  process.kill(member.pid, 'SIGALRM');

  await expect
    .poll(() => printed.mock.calls.filter(([text]) => String(text).includes('ended unexpectedly')))
    .toEqual([[expect.stringMatching(/member test ended unexpectedly with SIGALRM:\n.*ready to serve/s)]]);
});
