import Joi from 'joi';

/** The variables that the application reads through ConfigService. Each `*.config.ts` file validates its own. */
export const envSchema = Joi.object({
  HOST: Joi.string().hostname().default('127.0.0.1'),
  PORT: Joi.number().port().required(),
  MAINTENANCE: Joi.boolean().default(false),
  NOTES_RETENTION_DAYS: Joi.number().integer().positive().default(30),
});
