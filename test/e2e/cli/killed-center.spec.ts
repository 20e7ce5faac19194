import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { LossyProxy } from '../../behavior/cli/lossy-proxy.js';
import { runCli } from '../../behavior/run-cli.js';
import { CenterFixture } from '../center/center-fixture.js';

it('a rollback happens once after a center is killed between commit and response', async () => {
  const fixture = await CenterFixture.start('conclave');
  onTestFinished(() => fixture.end());
  const config = (line: string) => runCli(['config', ...line.split(' '), '--center', fixture.url]);
  for (const mode of ['good', 'bad']) {
    await config(`set shop/billing mode=${mode} --create`);
    await config('release shop/billing');
  }
  // The center is the member's only child process. The member restarts it.
  const { pid } = fixture.member;
  const child = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
  expect(child).toBeGreaterThan(0);
  const proxy = new LossyProxy(fixture.url);
  onTestFinished(() => proxy.close());
  const meanwhile = (): void => void process.kill(child, 'SIGKILL');
  proxy.losses.push({ of: /POST .*rollbacks/, drops: 'response', meanwhile });

  const { code, stdout, stderr } = await fixture.script(
    `conclave config rollback shop/billing --center ${await proxy.listen()}`,
  );
  expect([code, stderr]).toEqual([0, expect.stringContaining('requesting the outcome')]);
  expect(stdout.toString()).toMatch(/rolled back .* as release 3.*\n.*bad.*good/);
  const current = await config('get shop/billing --json');
  expect(JSON.parse(current.stdout.toString())).toMatchObject({ current: { release: '3' } });
});
