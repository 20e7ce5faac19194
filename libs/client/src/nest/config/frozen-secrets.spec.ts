import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { type StandardSchema } from '../../config/model/standard-schema.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, Secret } from './decorators.js';

class Login {
  @Secret() password: string = '';
}

const schemas: Record<string, StandardSchema> = {
  'freezes its output': z.object({ login: z.object({ password: z.string() }).readonly() }),
  'returns its input': { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } },
};

describe('a secret of a nested object', () => {
  it.each(Object.entries(schemas))('is not printed if the schema %s', async (_, schema) => {
    @ConfigClass({ namespace: 'billing', schema })
    class Billing {
      login = new Login();
    }
    const center = new FakeCenter();
    center.publish({ billing: { content: 'login: { password: planted }' } });
    const client = center.client();
    const { value } = await client.config.ref(Billing);
    expect(inspect(value) + JSON.stringify(value)).not.toContain('planted');
    expect([value.login.password, Object.isFrozen(value.login)]).toEqual(['planted', true]);
    await client.close();
  });
});
