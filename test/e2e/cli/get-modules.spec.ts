import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { conclaveProgram } from '../../members/member-process.js';

const listModules = `process.on('exit', () => console.error(process.moduleLoadList.join('\\n')));`;

it('prints a value without loading the built-in fetch or HTTPS', async () => {
  const current = { format: 'yaml', content: 'retry:\n  max: 5\n', extends: [] };
  const center = createServer(({ url }, response) =>
    response.end(JSON.stringify(url === '/api/v1/envs' ? [{ name: 'dev' }] : { current })),
  );
  const home = mkdtempSync(join(tmpdir(), 'conclave-get-'));
  onTestFinished(() => {
    center.close();
    rmSync(home, { recursive: true });
  });
  await once(center.listen(0, '127.0.0.1'), 'listening');
  const preload = join(home, 'list-modules.cjs');
  writeFileSync(preload, listModules);
  const url = `http://127.0.0.1:${(center.address() as AddressInfo).port}`;
  const words = ['-r', preload, conclaveProgram, 'config', 'get', 'shop/main', 'retry.max', '--center', url];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, words, { env: { HOME: home } });
  expect(stdout).toBe('5\n');
  expect(stderr).toMatch(/^NativeModule http$/m);
  expect(stderr.match(/^NativeModule (.*undici.*|https)$/gm)).toBeNull();
});
