import Joi from 'joi';

export const envSchema = Joi.object({
  HOST: Joi.string().hostname().default('127.0.0.1'),
  PORT: Joi.number().port().required(),
  DB_FILE: Joi.string().required(),
  JWT_SECRET: Joi.string().min(16).required(),
  JWT_TTL_SECONDS: Joi.number().integer().positive().default(900),
});
