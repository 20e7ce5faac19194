import { Injectable } from '@nestjs/common';
import { ConfigModule, ConfigService, registerAs } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { describe, expect, it } from 'vitest';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { connectedTo } from '../testing/connected-to.js';
import { configCenterLoader } from './config-center-loader.js';

describe('configCenterLoader', () => {
  it('loads the values of the start, before anything of the application is made', async () => {
    const center = new FakeCenter();
    center.publish({
      web: { content: 'title: web\ndb: { host: h, port: 1 }' },
      mail: { content: 'db: { port: 25 }' },
    });
    const before = { ...process.env };
    const load = [configCenterLoader({ ...connectedTo(center), namespaces: ['mail', 'web'] })];
    const seen: unknown[] = [];
    @Injectable()
    class Early {
      constructor(config: ConfigService) {
        seen.push(config.get('title'), config.get('db'));
      }
    }
    const imports = [ConfigModule.forRoot({ ignoreEnvFile: true, load })];
    await Test.createTestingModule({ imports, providers: [Early] }).compile();
    expect(seen).toEqual(['web', { host: 'h', port: 25 }]);
    expect({ ...process.env }).toEqual(before);
    expect(center.clock.timers).toBe(0);
  });

  it('returns objects for names that documents write flat', async () => {
    const center = new FakeCenter();
    center.publish({
      web: { content: 'db.port: 1\ndb.pool.max: 5\nsmtp.host: relay' },
      mail: { content: 'db: { port: 25 }' },
    });
    const load = [configCenterLoader({ ...connectedTo(center), namespaces: ['mail', 'web'] })];
    const module = await Test.createTestingModule({
      imports: [ConfigModule.forRoot({ ignoreEnvFile: true, load })],
    }).compile();
    const config = module.get(ConfigService);
    expect([config.get('db.port'), config.get('db.pool.max'), config.get('db')]).toEqual([
      25,
      5,
      { port: 25, pool: { max: 5 } },
    ]);
    expect(config.get('smtp')).toEqual({ host: 'relay' });
  });

  it('returns its values to a factory that wraps it, and under a name from registerAs', async () => {
    const center = new FakeCenter();
    center.publish({ web: { content: 'title: web' } });
    const loader = () => configCenterLoader({ ...connectedTo(center), namespaces: ['web'] });
    const load = [async () => ({ wrapped: await loader()() }), registerAs('named', loader())];
    const imports = [ConfigModule.forRoot({ ignoreEnvFile: true, load })];
    const config = (await Test.createTestingModule({ imports }).compile()).get(ConfigService);
    expect(['wrapped.title', 'named.title', 'title'].map((path) => config.get(path))).toEqual([
      'web',
      'web',
      undefined,
    ]);
  });

  it('fails the start without the store and a cache', async () => {
    const center = new FakeCenter();
    center.store.partition();
    const loading = configCenterLoader({ ...connectedTo(center), namespaces: ['web'] })();
    const failed = expect(loading).rejects.toThrow("the configuration 'web' cannot be loaded");
    await center.clock.advance(20_000);
    await failed;
  });
});
