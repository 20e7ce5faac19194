import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { apolloItems, ImportFixture } from '../import-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const samples = await useSamples('import-export');
const fixture = new ImportFixture().use({ isOnDisk: true });
const terminal = new SampleTerminal(fixture);

it('imports a repository, finds drift, and exports the releases', async () => {
  const config = fixture.folder({
    'store/billing.yaml': 'retry:\n  max: 3\n',
    'store/mail.json': '{"from":"store@example.com"}',
  });
  const backup = join(fixture.folder(), 'backup');
  await terminal.run(
    samples.takeAll(({ code }) => /import config|store\/|export backup/.test(code)),
    { replacements: { 'import config': `import ${config}`, backup } },
  );
  expect(readFileSync(join(backup, 'store/dev/billing.yaml'), 'utf8')).toContain('max: 8');
});

it('imports and exports a .env file', async () => {
  const folder = fixture.folder({ '.env.production': 'PORT=80\nLICENSE=abc\nDB_PASSWORD=hunter2\n' });
  const options = { replacements: { ' .env.': ` ${folder}/.env.` } };
  await terminal.run(samples.take('import .env'), options);
  await fixture.releaseAll('prod');
  await terminal.run(samples.take('export .env'), options);
  const exported = readFileSync(join(folder, '.env.prod'), 'utf8');
  for (const line of [/^PORT='?80/m, /^LICENSE='?enc:/m, /^DB_PASSWORD='?enc:/m])
    expect(exported).toMatch(line);
});

it('imports an archive from Apollo', async () => {
  const archive = fixture.zip({
    'ann/shop/DEV/shop+default+application.properties': apolloItems({ 'db.password': 'hunter2' }),
  });
  await terminal.run(samples.take('export.zip'), { replacements: { 'export.zip': archive } });
  expect(await fixture.run('config get shop/application db.password')).toContain('enc:v1:');
});
