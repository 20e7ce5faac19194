import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { password, startFixture } from '../../behavior/behavior-fixture.js';
import { useSamples } from '../../docs/samples.js';

const samples = await useSamples('etcd-leaving');
const billing = { env: 'prod', app: 'shop', namespace: 'billing' };

it('leaving Conclave exports the values, the secrets and the audit log', async () => {
  const fixture = await startFixture({ isOnDisk: true });
  const folder = fixture.folder({ '.env.example': 'DB_PASSWORD=\n' });
  const center = fixture.api;
  await fixture.run('config set shop/billing retries=3 --create --env prod');
  await center.secrets.set(billing, [{ path: 'db.password', value: 'hunter2' }]);
  await center.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
  await fixture.enableAuthentication();

  const connection = `CONCLAVE_ENDPOINTS=${fixture.url} CONCLAVE_USER=root CONCLAVE_PASSWORD=${password}`;
  const { code, stderr } = await fixture.script(
    `set -e; cd ${folder}; export ${connection} XDG_CACHE_HOME=${folder}\n${samples.take('config export').code}`,
  );
  expect(code, stderr).toBe(0);

  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  expect(read('exported/shop/prod/billing.yaml')).toContain('enc:v1:');
  expect(read('billing.yaml')).toMatch(/retries: 3[^]*password: "?hunter2|password: "?hunter2[^]*retries: 3/);
  expect(read('billing.env')).toMatch(/^DB_PASSWORD='?hunter2'?\n$/);
  expect(read('audit.json')).toContain('billing');
  expect(existsSync(join(folder, 'final.db'))).toBe(true);
});
