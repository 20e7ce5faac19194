/** Where a client reports spans, metrics and log lines. Options that you omit add no overhead. */
export interface TelemetryOptions {
  /** Creates spans for locks, campaigns, watch resyncs and applied configuration. Default: none. */
  readonly tracer?: TracerLike;
  /**
   * Returns the caller's span for `traceparent`, like `trace.getActiveSpan`. Default: this client's innermost
   * span.
   */
  readonly activeSpan?: () => SpanLike | undefined;
  /** Records metrics, such as `prometheusMeter(prom)`. Default: none. */
  readonly meter?: ClientMeter;
  /** Receives log lines and warnings. Default: none. */
  readonly logger?: LoggerLike;
}

/**
 * Receives log lines. You can pass `console`, or adapt another logger with `pinoLogger` or `nestLogger`. Fields never
 * contain stored values, passwords or configuration.
 */
export interface LoggerLike {
  debug(message: string, fields?: Readonly<Record<string, unknown>>): void;
  info(message: string, fields?: Readonly<Record<string, unknown>>): void;
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void;
  error(message: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** Receives counters and measurements. `prometheusMeter` and `openTelemetry` create one. */
export interface ClientMeter {
  /** @param by the amount to add, default 1. */
  count(name: ClientMetric, labels: Readonly<Record<string, string>>, by?: number): void;
  measure(name: ClientMetric, labels: Readonly<Record<string, string>>, seconds: number): void;
}

export type ClientMetric =
  | 'conclave_client_calls_total'
  | 'conclave_client_call_seconds'
  | 'conclave_client_retries_total'
  | 'conclave_client_watch_resyncs_total'
  | 'conclave_client_keepalive_delay_seconds'
  | 'conclave_client_losses_total'
  | 'conclave_client_config_rejections_total';

export type SpanAttributes = Record<string, string | number | boolean>;

/** The part of an `@opentelemetry/api` tracer that the SDK uses. */
export interface TracerLike {
  startActiveSpan<T>(
    name: string,
    options: { attributes?: SpanAttributes; root?: boolean },
    fn: (span: SpanLike) => T,
  ): T;
}

/** The part of an `@opentelemetry/api` span that the SDK uses. */
export interface SpanLike {
  setAttribute(name: string, value: string | number | boolean): unknown;
  recordException(error: Error): void;
  /** Code 2 marks the span as failed. */
  setStatus(status: { code: number; message?: string }): unknown;
  end(): void;
  spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number };
}
