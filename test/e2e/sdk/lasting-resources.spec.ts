import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';

/** Runs `code` in a new process, and returns what keeps that process running afterwards. */
async function lastingAfter(code: string): Promise<unknown> {
  const program = `
    import { writeSync } from 'node:fs';
    import { lastingResources } from './lasting-resources.js';
    const repeat = (turns) => turns > 0 && setImmediate(repeat, turns - 1);
    const before = process.getActiveResourcesInfo();
    ${code}
    writeSync(1, JSON.stringify((await lastingResources()).filter((resource) => !before.includes(resource))));
    process.exit();
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: join(repositoryRoot, 'test/dist/e2e/sdk'),
  });
  return JSON.parse(stdout);
}

describe('the resources that keep a process running', () => {
  it('do not include work that ends after a few turns', async () => {
    expect(await lastingAfter('repeat(10)')).toEqual([]);
  });

  it('include an endless loop of immediates', async () => {
    expect(await lastingAfter('repeat(Infinity)')).toEqual(['Immediate']);
  });

  it('include a timer, also behind other work', async () => {
    expect(await lastingAfter('repeat(10); setTimeout(() => {}, 600_000)')).toEqual(['Timeout']);
  });
});
