import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packedReadme, repositoryFields } from './pack-links.mjs';

const repository = 'https://git.example/acme/conclave';

it.each([
  ['@conclave/client', 'libs/client'],
  ['@conclave/server', 'apps/server'],
])('publishes a README of %s that installs it by name and links to its docs', (name, folder) => {
  const source = readFileSync(join(import.meta.dirname, '..', folder, 'README.md'), 'utf8');
  const readme = packedReadme(source, { name, version: '1.2.3' }, repository);
  expect(readme).toContain(`npm install ${name}`);
  expect(readme).toContain(`](${repository}/blob/v1.2.3/docs/tutorial/adopt.md)`);
  expect(readme).not.toMatch(/npm registry|npm run pack|\]\((?!https:|#)/);
});

it('names a repository only if it is known', () => {
  expect(repositoryFields('libs/client', undefined)).toEqual({});
  expect(repositoryFields('libs/client', repository)).toEqual({
    repository: { type: 'git', url: `git+${repository}.git`, directory: 'libs/client' },
    homepage: `${repository}#readme`,
    bugs: { url: `${repository}/issues` },
  });
});
