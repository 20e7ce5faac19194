import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';

const guide = readFileSync(join(repositoryRoot, 'docs/guides/testing.md'), 'utf8');
const examples = [...guide.matchAll(/```ts\n([\s\S]*?)```/g)].map(([, code = '']) => code);

describe('docs/guides/testing.md', async () => {
  // The folder is inside the repository, so that its files find the same packages as the tests.
  const folder = join(import.meta.dirname, `.guide-${process.pid}`);
  mkdirSync(folder);
  try {
    for (const [index, code] of examples.entries()) {
      const file = join(folder, `example-${index}.ts`);
      writeFileSync(file, code);
      // The example adds its test to this suite.
      await import(file);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }

  it('has three examples, and each is a test', ({ task }) => {
    expect(examples).toHaveLength(3);
    expect(task.suite?.tasks.filter((other) => other !== task)).toHaveLength(3);
  });
});
