import { expect, it } from 'vitest';
import { type ConfigSession } from '../base/session.js';
import { instances } from '../reading/instances-command.js';
import { status } from './attention-command.js';

const hung = 'Work.mode did not finish within 45000 ms';

async function advice(
  command: (session: ConfigSession) => Promise<void>,
  reason: string,
  missingSince?: number,
): Promise<string> {
  const lines: string[] = [];
  const issue = { kind: 'instances', severity: 'error', state: 'unhealthy', reasons: [reason] };
  await command({
    center: {
      cluster: async () => ({ members: [], problems: [] }),
      instances: async () => [{ health: { state: 'unhealthy', reason }, missingSince }],
      incidents: {
        status: async () => ({ envs: [{ env: 'dev', issues: [issue] }] }),
        rejectedLogins: async () => ({ logins: [] }),
      },
    },
    terminal: { tell: (line: string) => lines.push(line) },
    show: () => undefined,
  } as unknown as ConfigSession);
  return lines.join('\n');
}

const commands = {
  instances: (session: ConfigSession) => instances(session, 'shop', {}),
  status: (session: ConfigSession) => status(session, {}),
};

it.each(Object.entries(commands))(
  '%s advises a restart after a change handler has timed out',
  async (_, command) => {
    expect(await advice(command, hung)).toContain('restart the instances');
    expect(await advice(command, 'Work.mode threw Error')).not.toContain('restart');
    expect(await advice(command, '--health did not finish within 5000 ms')).not.toContain('restart');
  },
);

it('advises no restart of a missing instance', async () => {
  expect(await advice(commands.instances, hung, 1)).toBe('');
});
