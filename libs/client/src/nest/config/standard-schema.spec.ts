import { Agent } from 'node:http';
import { describe, expect, it } from 'vitest';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';
import { type StandardSchema } from '../../config/model/standard-schema.js';

/**
 * A schema as a library would make it. `max` is an integer up to 10, or text of one. A key that is too short
 * is refused.
 */
const schema: StandardSchema = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (input) => {
      const { max, key = 'none', ...rest } = input as Record<string, unknown>;
      const issues = [];
      if (!(Number(max) <= 10)) issues.push({ message: 'too large', path: ['max'] });
      if (String(key).length < 4)
        issues.push({ message: `'${String(key)}' is short`, path: [{ key: 'key' }] });
      return issues.length > 0 ? { issues } : { value: { ...rest, max: Number(max), key } };
    },
  },
};

@ConfigClass({ namespace: 'billing', schema })
class Billing {
  @ConfigKey('retry.max') max!: number;
  @Secret() key = 'none';
}

describe('config classes with a schema', () => {
  const refOf = (content: string, configClass: new () => object = Billing) => {
    const center = new FakeCenter();
    center.publish({ billing: { content } });
    return center.client().config.ref(configClass);
  };

  it('are instances of the class with what the schema made', async () => {
    const { value } = await refOf('retry: { max: "7" }\nkey: secret-1');
    expect(value).toBeInstanceOf(Billing);
    expect({ ...value }).toEqual({ max: 7, key: 'secret-1' });
    expect(JSON.stringify(value)).toBe('{"max":7,"key":"[redacted]"}');
  });

  it('say what is wrong by the path in the document, without secrets', async () => {
    await expect(refOf('retry: { max: 11 }\nkey: abc')).rejects.toMatchObject({
      violations: ['retry.max: too large', 'key: does not satisfy its schema'],
    });
  });

  it('take the result of parse whole, and do not freeze an instance that it returns', async () => {
    @ConfigClass({ namespace: 'billing', schema })
    class Parsed {
      max = 1;
      @ConfigKey('weights', { parse: (text) => JSON.parse(String(text)) as object }) weights: object = {
        eu: 1,
      };
      @ConfigKey('sockets', { parse: (count) => new Agent({ maxSockets: Number(count) }) }) agent!: Agent;
    }
    const { value } = await refOf(`max: 1\nweights: '{"us":2}'\nsockets: 3`, Parsed);
    const { weights, agent } = value as Parsed;
    expect([weights, Object.isFrozen(agent)]).toEqual([{ us: 2 }, false]);
  });

  it('without properties the schema is given the document', async () => {
    @ConfigClass({ namespace: 'billing', schema })
    class Whole {}
    expect((await refOf('max: 3\nother: { a: 1 }', Whole)).value).toEqual({
      max: 3,
      key: 'none',
      other: { a: 1 },
    });
  });

  it('refuse what is asynchronous', async () => {
    const later: StandardSchema = {
      '~standard': { version: 1, vendor: 'test', validate: (value) => Promise.resolve({ value }) },
    };
    @ConfigClass({ namespace: 'billing', schema: later })
    class Later {}
    await expect(refOf('a: 1', Later)).rejects.toThrow('the schema of Later is asynchronous');
  });
});
