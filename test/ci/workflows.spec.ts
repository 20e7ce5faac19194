import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { runCommand } from '../e2e/server/command.js';
import { hasProgram, repositoryRoot } from '../members/member-process.js';

const folder = join(repositoryRoot, '.github/workflows');
const workflow = readFileSync(join(folder, 'ci.yml'), 'utf8');

it('has a hosted job for every stage of .ci/run', () => {
  const stages = /^stages=\((.*)\)$/m.exec(readFileSync(join(repositoryRoot, '.ci/run'), 'utf8'))![1];
  const { strategy, steps } = parse(workflow).jobs.stages;
  const called: string[] = steps.flatMap(({ run = '' }) => /^\.ci\/run (.*)/.exec(run)?.[1] ?? []);
  const hosted = strategy.matrix.include.flatMap((job: { stages: string }) =>
    called.flatMap((words) => words.replace('${{ matrix.stages }}', job.stages).split(' ')),
  );
  expect(new Set(hosted)).toEqual(new Set(stages.split(' ')));
});

it.each(['ci.yml', 'nightly.yml'])('runs the jobs of %s on the Node.js version of the image', (name) => {
  const versionsIn = (path: string): Set<string> =>
    new Set(readFileSync(path, 'utf8').match(/(?<=\bnode:)\d+/g));
  const shipped = versionsIn(join(repositoryRoot, 'docker/Dockerfile'));
  expect(shipped.size).toBe(1);
  expect(versionsIn(join(folder, name))).toEqual(shipped);
});

describe.runIf(hasProgram('actionlint'))('actionlint', () => {
  it.each(readdirSync(folder))('accepts %s', async (name) => {
    const { code, stdout, stderr } = await runCommand('actionlint', [join(folder, name)]);
    expect({ code, output: stdout.toString() + stderr }).toEqual({ code: 0, output: '' });
  });

  it('rejects a misspelled matrix key', async () => {
    const input = workflow.replace('matrix.tools', 'matrix.tool');
    const { code, stdout } = await runCommand('actionlint', ['-'], { input });
    expect([code, stdout.toString()]).toEqual([1, expect.stringContaining('"tool" is not defined')]);
  });
});
