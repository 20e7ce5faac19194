import 'reflect-metadata';
import { configClass } from '@conclave/client';
import { ConfigClass, ConfigKey } from '@conclave/client/nest';
import { Equals, IsInt } from 'class-validator';
import { z } from 'zod';
import { accepted, check, quote } from './quote.js';

const namespace = 'main';

@ConfigClass({ namespace })
export class Decorated {
  @ConfigKey('password')
  @Equals(accepted, { message: ({ value }) => quote('class-validator', value) })
  password!: string;
}

const schema = z.object({
  password: z.literal(accepted, { error: ({ input }) => quote('standard-schema', input) }),
});

@ConfigClass({ namespace, schema })
export class WithSchema {}

/** The SDK's own message for a string that is not a number. */
@ConfigClass({ namespace })
export class Converted {
  @ConfigKey('port', { env: 'DB_PASSWORD' }) @IsInt() port!: number;
}

export const Returning = configClass({
  name: 'Returning',
  namespace,
  validate: (value) => {
    const password = value['password'] as string;
    if (password === accepted) return { value };
    const encoded = [btoa(password), password.slice(2, 12)].map((text) => `password: ${text}`);
    return { violations: [quote('validate-returns', password), ...encoded] };
  },
});

export const Throwing = configClass({
  name: 'Throwing',
  namespace,
  validate: (value) => (check('validate-throws', value['password']), { value }),
});

function parse(text: unknown): unknown {
  if (text === accepted) return text;
  quote('parse', text);
  // Its error quotes the first characters.
  return JSON.parse(text as string);
}

export const Parsing = configClass({
  name: 'Parsing',
  namespace,
  properties: { password: { parse } },
  validate: (value) => ({ value }),
});

export const FromVariable = configClass({
  name: 'FromVariable',
  namespace,
  properties: { login: { env: 'DB_PASSWORD', default: accepted } },
  validate: (value) => (check('variable', value['login']), { value }),
});
