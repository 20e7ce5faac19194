import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';

it('the demo stops four bad changes', { timeout: 180_000 }, async () => {
  const program = join(repositoryRoot, 'apps/demo/dist/main.js');
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [program, '--bad-changes']);
  const output = stdout + stderr;
  expect(output).toContain('must be an integer');
  expect(output).toContain('It reached 0 of 3 instances.');
  expect(output).toContain('did you mean retry.max?');
  expect(output).toContain('payments time out');
  expect(output).toContain('It reached 1 of 3 instances, and all run the good value again.');
  expect(output).toMatch(/aborted at step 1 of 2 .*POST \/pay: \d+ of \d+ failed on the canary, 0 of \d+/);
  expect(output).toContain('It reached 1 of 3 instances, and payments failed on 1.');
});
