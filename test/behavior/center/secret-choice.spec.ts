import { expect, it } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const fixture = useFixture({ isOnDisk: true });

async function draftOf(namespace: string, env = 'dev'): Promise<string | undefined> {
  return (await fixture.api.namespace({ env, app: 'shop', namespace })).draft?.content;
}

it('--cleartext covers only the new keys, unless a value is set alone', async () => {
  await fixture.run('config set shop/plain pin=1234 --secret --create');
  for (const run of ['first', 'repeated']) {
    await fixture.run('config set shop/plain pin=5678 token=open --cleartext');
    expect(await draftOf('plain'), run).toMatch(/^pin: .?enc:v1:.*\ntoken: open\n$/);
  }
  const environment = { VISUAL: "sed -i 's/^pin:.*/pin: 9012\\npassword: open/'" };
  await fixture.cli('config edit shop/plain --cleartext', { environment });
  expect(await draftOf('plain')).toMatch(/^pin: .?enc:v1:.*\npassword: open\n/);
  await fixture.run('config set shop/plain pin=3456 --cleartext');
  expect(await draftOf('plain')).toContain('pin: 3456');
});

it('--secret covers only the new keys, and fails if it would encrypt none', async () => {
  await fixture.run('config set shop/mixed host=db token=hidden --secret --create');
  expect(await draftOf('mixed')).toMatch(/^host: db\ntoken: .?enc:v1:/);
  expect(await fixture.run('config set shop/mixed pin=1 puk=2 --secret', 2)).toContain(
    'would encrypt nothing',
  );
  expect(await draftOf('mixed')).not.toContain('pin:');
});

it('the clone of an environment gets secrets only on request', async () => {
  const revealIn = (env: string, code = 0) =>
    fixture.run(`config secret reveal shop/vault password --draft --env ${env}`, code);
  await fixture.publish({ env: 'live', app: 'shop', namespace: 'vault' }, 'password=hunter2', '--secret');
  await fixture.run('config env clone live copy --secrets');
  expect(await revealIn('copy')).toContain('hunter2');

  expect(await fixture.run('config env clone live stage')).toContain(
    'secrets that were not copied (password)',
  );
  expect(await revealIn('stage', 2)).not.toContain('hunter2');
  expect(await draftOf('vault', 'stage')).not.toContain('password');
  // A repeated clone overwrites no draft, so it must not report success for the secrets.
  expect(await fixture.run('config env clone live stage --secrets')).toContain('were not copied');
  await fixture.run('config promote shop/vault --env live --to stage --secrets');
  expect(await revealIn('stage')).toContain('hunter2');
});
