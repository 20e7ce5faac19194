import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { releaseEnvironment } from '../../members/released-program.js';
import { PackedPackages } from './packed-packages.js';

/** Each one installs its dependencies from the registry, so only a full run has them all. */
const applications =
  process.env['CONCLAVE_FULL'] === '1' ? ['nest10', 'nest11', 'nest12', 'node-esm', 'node-cjs'] : ['nest12'];

describe('new applications outside of the repository', () => {
  let packed: PackedPackages;

  beforeAll(() => {
    packed = PackedPackages.create();
  });

  afterAll(() => packed.remove());

  it.each(applications)(
    'install, type-check, test and run: %s',
    (name) => {
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        ['scripts/try-packages.mjs', `--out=${packed.out}`, name],
        { cwd: repositoryRoot, encoding: 'utf8', env: { ...process.env, ...releaseEnvironment } },
      );
      expect(status, `${stdout}${stderr}`).toBe(0);
    },
    600_000,
  );
});
