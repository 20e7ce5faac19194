import { type ClientOptions, createClient } from '@conclave/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MainConfig } from '../../../production/example-config.js';
import { runCommand } from '../../server/command.js';
import { type ProductionConsole } from './production-console.js';

function clientOf(url: string, options: ClientOptions = {}) {
  vi.stubEnv('CONCLAVE_URL', url);
  const client = createClient({ config: { cache: false }, onWarning: () => undefined, ...options });
  vi.unstubAllEnvs();
  onTestFinished(() => client.close());
  return client;
}

async function createUrl(ui: ProductionConsole, ...flags: string[]): Promise<string> {
  const created = await ui.fixture.cli('root', 'tokens', 'create', 'shop', '--env=prod', '--url', ...flags);
  expect(created).toMatchObject({ code: 0, stderr: expect.not.stringContaining('warning') });
  return created.stdout.toString();
}

export function connectionUrlStories(ui: ProductionConsole): void {
  it('shows a URL in the token dialog, with the CA that the member found', async () => {
    await ui.openAs('root', '/-/access?token=shop@dev');
    await ui.button('Create token').click();
    await ui.button('Show connection URL').click();
    const line = await ui.dialog.getByText(/^CONCLAVE_URL='/).innerText();
    await ui.expectAccessible();
    const config = await clientOf(line.split("'")[1]!).config.ref(MainConfig);
    expect(config.value.dbPassword).toBe('shop-dev-db-password');
    await ui.button('Done').click();
  });

  it('prints a URL that is all that the SDK, run and lock need', async () => {
    const { program, folder, urls } = ui.fixture.cluster;
    const url = await createUrl(ui, '--namespaces=main', '--prefix=APP');
    for (const member of urls) expect(url).toContain(new URL(member).host);
    const client = clientOf(url);
    expect((await client.config.ref(MainConfig)).value.dbPassword).toBe('shop-prod-db-password');
    const conclave = async (...words: string[]) => {
      const script = 'echo "$APP_DB_PASSWORD$CONCLAVE_LOCK_NAME ${CONCLAVE_URL-stripped}"';
      const { code, stdout, stderr } = await runCommand(
        process.execPath,
        [program, ...words, '--', 'sh', '-c', script],
        { environment: { CONCLAVE_URL: url } },
      );
      return [code, stdout.toString(), stderr];
    };
    expect(await conclave('run', '--start-timeout=60s', `--cache-dir=${folder}/cache`)).toEqual([
      0,
      'shop-prod-db-password stripped\n',
      '',
    ]);
    expect(await conclave('lock', 'report')).toEqual([0, 'report stripped\n', '']);
    await client.locks.mutex('report').acquire();
    expect(await conclave('lock', 'report')).toEqual([75, '', expect.any(String)]);
  });

  it('verifies the CA and the host name', async () => {
    const url = await createUrl(ui, `--endpoints=${new URL(ui.fixture.url).host}`);
    const untrusting = clientOf(url.replace(/&ca=.*/, ''), { requestTimeout: '1s' });
    const misnamed = clientOf(url, { requestTimeout: '1s', tls: { serverName: 'other.test' } });
    await expect(untrusting.kv.get('a')).rejects.toMatchObject({ problem: 'unknown-authority' });
    await expect(misnamed.kv.get('a')).rejects.toMatchObject({ problem: 'wrong-host' });
  });

  it('creates no token for flags that cannot work', async () => {
    const before = (await ui.fixture.root.appTokens()).length;
    for (const flags of [['--prefix=APP'], ['--url', '--endpoints=a:b']])
      expect(await ui.fixture.cli('root', 'tokens', 'create', 'shop', ...flags)).toMatchObject({ code: 2 });
    expect(await ui.fixture.root.appTokens()).toHaveLength(before);
  });
}
