import { type LoggerLike } from '../base/telemetry-options.js';

type Level = 'debug' | 'info' | 'warn' | 'error';

/** The part of a pino logger that is used. pino takes the fields first, then the message. */
export type PinoLike = Readonly<Record<Level, (fields: object, message: string) => void>>;

/** The part of a Nest logger that is used. Its `log` is the level `info`. */
export interface NestLoggerLike {
  debug?(message: string, ...fields: unknown[]): void;
  log(message: string, ...fields: unknown[]): void;
  warn(message: string, ...fields: unknown[]): void;
  error(message: string, ...fields: unknown[]): void;
}

/** Adapts a pino logger: `telemetry: { logger: pinoLogger(pino()) }`. */
export function pinoLogger(pino: PinoLike): LoggerLike {
  const at =
    (level: Level): LoggerLike[Level] =>
    (message, fields = {}) =>
      pino[level](fields, message);
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** Adapts a Nest logger: `telemetry: { logger: nestLogger(new Logger('conclave')) }`. */
export function nestLogger(logger: NestLoggerLike): LoggerLike {
  const at =
    (level: keyof NestLoggerLike): LoggerLike[Level] =>
    (message, fields) => {
      // Nest takes a last argument that is text for the name of the context. So the fields are passed as an
      // object.
      if (fields === undefined) logger[level]?.(message);
      else logger[level]?.(message, fields);
    };
  return { debug: at('debug'), info: at('log'), warn: at('warn'), error: at('error') };
}
