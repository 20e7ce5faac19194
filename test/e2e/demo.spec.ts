import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';
import { runCommand } from './server/command.js';

it('the demo stops three bad changes', { timeout: 180_000 }, async () => {
  const program = join(repositoryRoot, 'apps/demo/dist/main.js');
  const { code, stdout, stderr } = await runCommand(process.execPath, [program, '--bad-changes']);
  const output = stdout.toString() + stderr;
  expect(code, output).toBe(0);
  expect(output).toContain('must be an integer');
  expect(output).toContain('It reached 0 of 3 instances.');
  expect(output).toContain('did you mean retry.max?');
  expect(output).toContain('payments time out');
  expect(output).toContain('It reached 1 of 3 instances, and all run the good value again.');
});
