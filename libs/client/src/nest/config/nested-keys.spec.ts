import { inspect } from 'node:util';
import { Type } from 'class-transformer';
import { IsInt, Max, ValidateNested } from 'class-validator';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';

class Pool {
  @ConfigKey('size') @IsInt() size: number = 1;
  @ConfigKey('max-idle') @IsInt() @Max(10) maxIdle: number = 1;
  @ConfigKey('timeout.ms', { default: 500 }) timeout!: number;
  @ConfigKey('api-key') @Secret() key?: string;
}

@ConfigClass({ namespace: 'db' })
class Database {
  @ValidateNested() pool: Pool = new Pool();
  @ValidateNested() @Type(() => Pool) replicas: Pool[] = [];
  @ValidateNested() @Type(() => Pool) byName: Map<string, Pool> = new Map();
}

async function valueOf<C extends object>(type: ConfigClassRef<C>, content: string): Promise<C> {
  const center = new FakeCenter();
  center.publish({ db: { content } });
  return (await center.client().config.ref(type)).value;
}

describe('@ConfigKey in a nested class', () => {
  it.each([
    'pool: { size: 2, max-idle: 5, timeout: { ms: "7" } }',
    'pool.size: 2\npool.max-idle: 5\npool.timeout.ms: 7',
  ])('reads its relative path from %j', async (content) => {
    const { pool } = await valueOf(Database, content);
    expect({ ...pool }).toEqual({ size: 2, maxIdle: 5, timeout: 7 });
  });

  it('works in the items of a list and a Map', async () => {
    const value = await valueOf(Database, 'replicas: [{ max-idle: 2 }]\nbyName: { eu: { max-idle: 3 } }');
    expect([value.replicas[0]?.maxIdle, value.byName.get('eu')?.maxIdle]).toEqual([2, 3]);
  });

  it('gives its default, also if the document lacks the object', async () => {
    expect((await valueOf(Database, 'other: 1')).pool.timeout).toBe(500);
    expect((await valueOf(Database, 'pool: { size: 2 }')).pool.timeout).toBe(500);
  });

  it('prefers the initializer and the default of the outer property to its own default', async () => {
    @ConfigClass({ namespace: 'db' })
    class Outer {
      @ValidateNested() first: Pool = Object.assign(new Pool(), { timeout: 9 });
      @ConfigKey('second', { default: { maxIdle: 4 } }) @ValidateNested() second!: Pool;
    }
    expect(await valueOf(Outer, 'first: { size: 2 }\nsecond: { size: 2 }')).toMatchObject({
      first: { size: 2, timeout: 9 },
      second: { size: 2, maxIdle: 4 },
    });
  });

  it.each([
    ['pool: { maxIdle: 5 }', "pool.max-idle: is missing, but the document has 'maxIdle', which Pool.maxIdle"],
    ['pool: { timeout: 5 }', "pool.timeout.ms: is missing, but the document has 'timeout'"],
    ['replicas: [{ maxIdle: 5 }]', 'replicas[0].max-idle: is missing'],
    ['pool: { max-idle: 11 }', 'pool.max-idle: must not be greater than 10, is 11'],
  ])('rejects %j', async (content, message) => {
    await expect(valueOf(Database, content)).rejects.toThrow(message);
  });

  it('accepts a document that has both names, as during an upgrade', async () => {
    expect((await valueOf(Database, 'pool: { maxIdle: 5, max-idle: 6 }')).pool.maxIdle).toBe(6);
  });

  it('does not keep a secret under the name of its key', async () => {
    const value = await valueOf(Database, 'pool: { api-key: planted }');
    expect(value.pool.key).toBe('planted');
    expect(inspect(value) + JSON.stringify(value)).not.toContain('planted');
  });

  it('declares its key to the config center', () => {
    expect(definitionOf(Database).declare?.()).toEqual(
      expect.arrayContaining([
        { path: 'pool.timeout.ms', type: 'number', default: 500 },
        { path: 'replicas.*.api-key', type: 'string', secret: true },
      ]),
    );
  });

  it('gives a schema the value under the name of the property', async () => {
    class Limits {
      @ConfigKey('per-minute') perMinute: number = 1;
    }
    @ConfigClass({ namespace: 'db', schema: z.object({ limits: z.strictObject({ perMinute: z.number() }) }) })
    class Gateway {
      limits = new Limits();
    }
    expect((await valueOf(Gateway, 'limits: { per-minute: 5 }')).limits.perMinute).toBe(5);
  });
});
