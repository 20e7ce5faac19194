import { type ClientMeter, type LoggerLike, type TelemetryOptions } from './telemetry-options.js';
import { Tracing } from './tracing.js';

/** The telemetry interface of a client's components. Absent if telemetry is disabled. */
export interface Telemetry {
  readonly tracing?: Tracing;
  readonly meter?: ClientMeter;
  readonly logger?: LoggerLike;
}

export function telemetryOf(options: TelemetryOptions | undefined): Telemetry | undefined {
  if (options === undefined) return undefined;
  const { tracer, activeSpan, meter, logger } = options;
  if (tracer === undefined && meter === undefined && logger === undefined) return undefined;
  return {
    ...(tracer === undefined ? {} : { tracing: new Tracing(tracer, activeSpan) }),
    ...(meter === undefined ? {} : { meter }),
    ...(logger === undefined ? {} : { logger }),
  };
}
