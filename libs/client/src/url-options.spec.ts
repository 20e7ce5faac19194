import { Test } from '@nestjs/testing';
import { BehaviorSubject, type Observable, of } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { InvalidArgumentError } from './base/errors.js';
import { createClient } from './client.js';
import { internal } from './config/model/config-options.js';
import { type Preloaded, setPreloaded } from './config/model/preloaded.js';
import { ConclaveModule } from './nest/module/conclave.module.js';
import { Connections } from './nest/module/connections.js';
import { clientOptionsOf } from './nest/module/started-client.js';
import { TestConclaveModule } from './testing/nest/test-conclave.module.js';
import { fromUrl } from './remote/remote-network.js';
import { inThisProcess, resolveOptions } from './url-options.js';

const appKey = `ak-1:${'SECRET'.padEnd(43, 'k')}`;
const url = `conclave://127.0.0.1:1,127.0.0.1:2?env=prod&app=shop&scope=app&token=shop:SECRET&key=${appKey}`;

beforeEach(() => void vi.stubEnv('CONCLAVE_URL', url));
afterEach(() => void vi.unstubAllEnvs());

describe('CONCLAVE_URL', () => {
  const usesUrl = { [internal]: { usesUrl: true } };

  it("supplies every option, whatever the CLI's variables say", () => {
    vi.stubEnv('CONCLAVE_ENDPOINTS', '127.0.0.1:3').stubEnv('CONCLAVE_ENV', 'dev');
    expect(resolveOptions({})).toEqual({
      [fromUrl]: true,
      endpoints: ['http://127.0.0.1:1', 'http://127.0.0.1:2'],
      auth: { username: 'shop', password: 'SECRET' },
      scope: 'app',
      config: { app: 'shop', env: 'prod', appKey, ...usesUrl },
    });
  });

  it.for([url, 'malformed'])('is disabled by explicit endpoints (%#)', (value) => {
    vi.stubEnv('CONCLAVE_URL', value);
    const given = { endpoints: ['127.0.0.1:3'], config: { app: 'shop', env: 'dev' } };
    expect(resolveOptions(given)).toEqual(given);
    expect(clientOptionsOf({ endpoints: given.endpoints, app: 'shop', env: 'dev' })).toEqual(given);
  });

  it("gives the preload's app key to a client that reports for the preload, also with explicit endpoints", () => {
    const preloaded = { app: 'shop', env: 'prod', endpoints: ['http://127.0.0.1:1'], appKey: () => appKey };
    setPreloaded({ ...preloaded, startupDocuments: () => [] } as unknown as Preloaded);
    onTestFinished(() => setPreloaded(undefined));
    const keyAt = (endpoint: string) =>
      resolveOptions({ endpoints: [endpoint], config: { app: 'shop', env: 'prod' } }).config?.appKey;
    expect([keyAt('127.0.0.1:1'), keyAt('127.0.0.1:3')]).toEqual([appKey, undefined]);
  });

  it('is overridden by each other option', () => {
    const given = { auth: 'none', scope: 'env', config: { app: 'pay', env: 'dev', cache: false } } as const;
    expect(resolveOptions(given)).toEqual({
      ...given,
      [fromUrl]: true,
      endpoints: expect.any(Array),
      config: { ...given.config, ...usesUrl },
    });
    expect(resolveOptions({ config: { appKey: '' } }).config).toEqual({
      app: 'shop',
      env: 'prod',
      appKey: '',
      ...usesUrl,
    });
    expect(resolveOptions({ keyPrefix: 'shop/' }).scope).toBeUndefined();
  });

  it.for([
    [' ', {}, 'CONCLAVE_URL is not set; pass endpoints'],
    [`${url}&tls=1`, {}, 'CONCLAVE_URL is invalid: parameter 6 is unknown'],
    ['conclave://127.0.0.1:1', { config: { env: 'dev' } }, 'config.app: is missing'],
    [
      'conclave://127.0.0.1:1?app=shop',
      {},
      "env: is missing for the app 'shop'; pass it next to app, or add env=NAME",
    ],
    [url, { endpoints: ['127.0.0.1:1'], config: { app: 'shop' } }, "env: is missing for the app 'shop'"],
  ] as const)('explains why no client can be created (%#)', ([value, options, message]) => {
    vi.stubEnv('CONCLAVE_URL', value);
    expect(() => createClient(options)).toThrow(InvalidArgumentError);
    expect(() => createClient(options)).toThrow(message);
  });

  it('gives ConclaveModule its identity, and keeps the credentials out of injectable options', async () => {
    const application = await Test.createTestingModule({ imports: [ConclaveModule.forRoot()] }).compile();
    const options = application.get(Connections).options();
    await application.close();
    expect(options).toMatchObject({ app: 'shop', env: 'prod', scope: 'app' });
    expect(JSON.stringify(options)).not.toContain('SECRET');
    expect(resolveOptions(clientOptionsOf({ cache: false })).config).toMatchObject({ appKey, cache: false });
  });

  it('does not reach the test module', async () => {
    vi.stubEnv('CONCLAVE_URL', 'malformed');
    const application = await Test.createTestingModule({ imports: [TestConclaveModule.with()] }).compile();
    expect(application.get(Connections).options()).toMatchObject({ app: 'test', env: 'dev' });
    await application.close();
  });
});

describe('endpoints from an Observable', () => {
  it('are accepted when the Observable already has a subscriber', async () => {
    const endpoints = new BehaviorSubject<readonly string[]>([]);
    endpoints.subscribe();
    await using client = createClient({ endpoints, config: { app: 'shop', env: 'dev', cache: false } });
    expect(client.config).toBeDefined();
  });

  it('let clients share a report only if they have the same Observable', () => {
    const connectionOf = (endpoints: Observable<readonly string[]>): string | undefined =>
      inThisProcess({ endpoints, config: { app: 'shop' } }, undefined)?.[internal]?.connection;
    const [first$, second$] = [of(['first:1']), of(['second:1'])];
    expect(connectionOf(first$)).toBe(connectionOf(first$));
    expect(connectionOf(first$)).not.toBe(connectionOf(second$));
  });
});
