import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startFixture } from '../../behavior/behavior-fixture.js';
import { preloadModule } from '../../behavior/sdk/child-process.js';
import { useSamples } from '../../docs/samples.js';
import { repositoryRoot } from '../../members/member-process.js';
import { Command } from './command.js';

const samples = await useSamples('tutorial-node');
const patience = { timeout: 60_000 };

/** The functions that the page leaves to the reader. */
const ownCode = `
  async function search(words, language) {
    console.log('searching in', language);
    if (language !== 'english') throw new Error('unknown language');
  }
  async function purge() {
    console.log('purged');
  }
  server.once('listening', () => console.log(\`Listening on http://127.0.0.1:\${server.address().port}\`));
`;

it("runs the tutorial's samples for plain Node.js", { timeout: 180_000 }, async () => {
  const fixture = await startFixture();
  const namespace = { env: 'dev', app: 'shop', namespace: 'env' };
  await fixture.publish(namespace, 'MAINTENANCE=false', 'SEARCH_LANGUAGE=english');
  const parts = ['// server.mjs', 'addHealthCheck', 'schedules.job'].map((text) => samples.take(text).code);
  const folder = fixture.folder({
    '.env.example': 'MAINTENANCE=\nSEARCH_LANGUAGE=\n',
    'conclave.mjs': samples.take('// conclave.mjs').code,
    'server.mjs': [...parts, ownCode].join('\n'),
  });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
  const app = new Command(
    [process.execPath, '--import', preloadModule('register.js'), 'server.mjs'],
    folder,
    {
      CONCLAVE_URL: `conclave://${fixture.member.address}?app=shop&env=dev&scope=app`,
      CONCLAVE_START_TIMEOUT: '60s',
      XDG_CACHE_HOME: folder,
      HOST: '127.0.0.1',
      PORT: '0',
    },
  );
  const url = await app.url();
  const response = async () => (await fetch(url)).text();
  expect(await response()).toBe('open');

  await fixture.publish(namespace, 'MAINTENANCE=true');
  await expect.poll(response, patience).toBe('maintenance');
  await fixture.run('config rollback shop/env');
  await expect.poll(response, patience).toBe('open');

  await expect.poll(() => fixture.run('jobs list'), patience).toContain('purge');
  const held = await fixture.instance({ app: 'shop' }, { scope: 'app' }).locks.mutex('notes').acquire();
  expect(await fixture.run('jobs run purge --app shop', 1)).toContain('LockTimeoutError');
  await held.release();
  await fixture.run('jobs run purge --app shop');
  await app.prints(/purged/);

  await fixture.publish(namespace, 'SEARCH_LANGUAGE=en');
  await app.prints(/searching in en\n/);
  expect(await app.stop(), app.output).toBe(0);
});
