import Joi from 'joi';
import { z } from 'zod';
import { accepted, check, quote } from './quote.js';

export const joi = Joi.object({
  DB_PASSWORD: Joi.string()
    .custom((value: string) => (value === accepted || quote('joi', value), value))
    // Joi's own message quotes the value.
    .pattern(/^first-/),
});

export const zod = z.object({
  DB_PASSWORD: z.literal(accepted, { error: ({ input }) => quote('zod', input) }),
});

export function validate(variables: NodeJS.ProcessEnv): void {
  check('function', variables['DB_PASSWORD']);
}
