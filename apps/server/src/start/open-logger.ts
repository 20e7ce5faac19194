import { isatty } from 'node:tty';
import { joinLogSinks, type LogSink } from '../logging/log-sink.js';
import { openLogSink } from '../logging/open-log-sink.js';
import {
  createConsoleLogger,
  createJsonLogger,
  logLevelOf,
  type ServerLogger,
} from '../logging/server-logger.js';
import { terminalLine } from '../logging/terminal-line.js';
import { type MetricRegistry } from '../metrics/registry.js';
import { type ServerOptions } from '../options/server-options.js';

export interface OpenLogger {
  readonly logger: ServerLogger;
  readonly sink: LogSink;
}

/** Opens the log outputs that the options name. @throws the system's error when a file cannot be opened. */
export function openLogger(
  options: Pick<ServerOptions, 'logLevel' | 'logFormat' | 'logOutputs'>,
  registry: MetricRegistry,
): OpenLogger {
  const help = 'Log lines dropped because the output was blocked or could not be written.';
  const dropped = registry.counter('conclave_log_lines_dropped_total', help);
  const sink = joinLogSinks(options.logOutputs.map((output) => openLogSink(output, dropped)));
  return { logger: createLogger(options, sink), sink };
}

function createLogger(
  { logLevel, logFormat, logOutputs }: Pick<ServerOptions, 'logLevel' | 'logFormat' | 'logOutputs'>,
  sink: LogSink,
): ServerLogger {
  const level = logLevelOf(logLevel);
  const wall = (): number => Date.now();
  if (logFormat === 'console') return createConsoleLogger(level, sink, wall);
  if (logFormat === 'json' || !logOutputs.every(isTerminal)) return createJsonLogger(level, sink, wall);
  const isColoured = (process.env['NO_COLOR'] ?? '') === '';
  return createConsoleLogger(level, sink, wall, (...entry) => terminalLine(...entry, isColoured));
}

function isTerminal(output: string): boolean {
  return isatty(output === 'stdout' ? 1 : output === 'stderr' || output === 'default' ? 2 : -1);
}
