import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { codeBlocks, textOf } from '../../docs/markdown.js';
import { CenterFixture } from './center-fixture.js';

const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const password = 'the-password-of-root';

it(
  'the page on leaving exports the values, the secrets and the audit log',
  { timeout: 120_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-leaving-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const fixture = await CenterFixture.start('conclave');
    onTestFinished(() => fixture.end());
    const center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Ann' } });
    await center.createEnv({ name: 'prod' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    await center.editDraft(billing, { set: { retries: 3 } });
    await center.secrets.set(billing, [{ path: 'db.password', value: 'hunter2' }]);
    await center.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
    await center.createAdministrator({ password });
    await center.enableAuthentication({ mayShutOut: 10 });
    writeFileSync(join(folder, '.env.example'), 'DB_PASSWORD=\n');

    const [commands] = await codeBlocks('docs/operations/leaving.md', 'Export your data');
    const connection = `CONCLAVE_ENDPOINTS=${fixture.url} CONCLAVE_USER=root CONCLAVE_PASSWORD=${password}`;
    const { code, stderr } = await fixture.script(
      `set -e; cd ${folder}; export ${connection} XDG_CACHE_HOME=${folder}\n${textOf(commands)}`,
    );
    expect(code, stderr).toBe(0);

    const read = (file: string) => readFileSync(join(folder, file), 'utf8');
    expect(read('exported/shop/prod/billing.yaml')).toContain('enc:v1:');
    expect(read('billing.yaml')).toMatch(
      /retries: 3[^]*password: "?hunter2|password: "?hunter2[^]*retries: 3/,
    );
    expect(read('billing.env')).toMatch(/^DB_PASSWORD='?hunter2'?\n$/);
    expect(read('audit.json')).toContain('billing');
    expect(existsSync(join(folder, 'final.db'))).toBe(true);
  },
);
