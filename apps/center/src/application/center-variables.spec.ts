import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { readProxySettings } from './center-variables.js';

const url = 'http://proxy.test:3128';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

it('prefers a flag to its variable', async () => {
  vi.stubEnv('CONCLAVE_CENTER_PROXY', url);
  vi.stubEnv('CONCLAVE_CENTER_PROXY_BYPASS', 'a.test, b.test');
  expect(await readProxySettings({})).toEqual({ url, bypass: ['a.test', 'b.test'] });
  expect(await readProxySettings({ proxyBypass: '' })).toEqual({ url, bypass: [] });
  expect(await readProxySettings({ proxy: '' })).toBeUndefined();
});

it('names the invalid flag or variable, without its password', async () => {
  vi.stubEnv('CONCLAVE_CENTER_PROXY', 'ann:hunter@proxy.test');
  vi.stubEnv('CONCLAVE_CENTER_PROXY_BYPASS', '*');
  await expect(readProxySettings({})).rejects.toThrow(/^CONCLAVE_CENTER_PROXY: (?!.*hunter)/);
  await expect(readProxySettings({ proxy: 'x' })).rejects.toThrow(/^--proxy: /);
  await expect(readProxySettings({ proxy: url })).rejects.toThrow(/^CONCLAVE_CENTER_PROXY_BYPASS: /);
});

it('loads no .env file, and ignores other variables', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-variables-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, '.env'), `CONCLAVE_CENTER_PROXY=${url}`);
  vi.spyOn(process, 'cwd').mockReturnValue(folder);
  vi.stubEnv('proxy', url);
  expect(await readProxySettings({})).toBeUndefined();
});
