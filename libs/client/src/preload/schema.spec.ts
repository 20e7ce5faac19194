import Joi from 'joi';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { loadSchema } from './schema-files.js';
import { readsProcessEnv, schemaIn } from './schema.js';

const joi = Joi.object({ PORT: Joi.number().port(), NAME: Joi.string().required() });
const zod = z.object({ PORT: z.coerce.number(), NAME: z.string() });
const [valid, invalid] = [
  { PORT: '80', NAME: 'a', HOME: '/' },
  { PORT: 'x', HOME: '/' },
];

describe("an application's schema", () => {
  it('loses the terminal colors of its message', async () => {
    const validate = () => Promise.reject(new Error('\u001B[31mPORT must be a number\u001B[0m'));
    expect(await schemaIn({ validate })(invalid)).toEqual(['PORT must be a number']);
  });

  it('needs its own process.env only if it is a function without parameters', () => {
    const factories = [() => zod.parse(process.env), async () => zod.parseAsync(process.env)];
    const others = [
      joi,
      zod,
      (all = process.env) => zod.parse(all),
      (...all: [unknown]) => zod.parse(...all),
    ];
    expect([...factories, ...others].filter((validate) => readsProcessEnv({ validate }))).toEqual(factories);
  });

  it.each([
    ['Joi', { envSchema: joi }, [/^"PORT" must be a number$/, /^"NAME" is required$/]],
    ['Zod', { default: zod }, [/^PORT: /, /^NAME: /]],
    [
      'a function that throws a Zod error',
      { validate: (all: unknown) => zod.parse(all), zod },
      [/^PORT: /, /^NAME: /],
    ],
    [
      'an asynchronous function',
      { check: (all: unknown) => joi.unknown().validateAsync(all) },
      [/"PORT" must be/],
    ],
  ])('gives every violation with %s, and allows other variables', async (_, exports, patterns) => {
    const check = schemaIn(exports);
    expect(await check(valid)).toEqual([]);
    expect(await check(invalid)).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
  });

  it.each([{ abortEarly: true }, { libraryOptions: { abortEarly: true } }])(
    'uses the options %j',
    async (validationOptions) => {
      expect(await schemaIn({ validationSchema: joi, validationOptions })(invalid)).toHaveLength(1);
    },
  );

  it('cannot change the variables', async () => {
    const variables = { PORT: '80' };
    await schemaIn({ validate: (all: Record<string, unknown>) => (all['PORT'] = 80) })(variables);
    expect(variables).toEqual({ PORT: '80' });
  });

  it('must be unambiguous, and must exist', async () => {
    expect(() => schemaIn({ joi, zod })).toThrow('choose the export with FILE#NAME, from joi, zod');
    expect(await schemaIn({ joi, zod }, 'joi')(invalid)).toContain('"NAME" is required');
    expect(() => schemaIn({ port: 1 })).toThrow('exports no Joi or Zod schema');
    await expect(loadSchema('**/*.config.js', '/nowhere')).rejects.toThrow('or remove this pattern');
    await expect(loadSchema('missing.js#a', '/nowhere')).rejects.toThrow('missing.js does not exist; build');
  });
});
