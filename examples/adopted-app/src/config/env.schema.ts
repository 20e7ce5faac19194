import Joi from 'joi';

/** The variables that the application reads through ConfigService. Each `*.config.ts` file validates its own. */
export const envSchema = Joi.object({
  HOST: Joi.string().hostname().default('127.0.0.1'),
  PORT: Joi.number().port().required(),
  MAINTENANCE: Joi.boolean().default(false),
  BODY_LIMIT: Joi.string().default('100kb'),
  RATE_LIMIT_PER_MINUTE: Joi.number().integer().default(6_000),
  JWT_AUDIENCE: Joi.string().default('shop'),
  NOTES_RETENTION_DAYS: Joi.number().integer().positive().default(30),
  NOTES_PAGE_SIZE: Joi.number().integer().default(20),
  SEARCH_LANGUAGE: Joi.string().default('english'),
  SPAM_PATTERN: Joi.string().default('casino|lottery'),
  TRANSLATOR_URL: Joi.string().uri().default('http://127.0.0.1:5000/v2'),
  TRANSLATOR_TIMEOUT_MS: Joi.number().integer().default(5_000),
});
