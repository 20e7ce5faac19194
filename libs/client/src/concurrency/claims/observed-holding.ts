import { inMicrotask, type Clock } from '../../base/runtime.js';
import { type SpanAttributes } from '../../base/telemetry-options.js';
import { type Telemetry } from '../../base/telemetry.js';
import { type Acquired } from './acquisition.js';
import { type Held } from './held.js';

/** What is being acquired, for the attributes of the span. */
export interface Acquiring {
  readonly span: 'conclave.lock.acquire' | 'conclave.campaign';
  readonly name: string;
  readonly clock: Clock;
  /** Returns the length of the queue. The acquisition does not wait for it. */
  readonly queueLength: () => Promise<number>;
}

/** Runs an attempt to acquire in a span. The result is null when the lock was not free. */
export function tracedAcquiring<T extends Acquired | null>(
  telemetry: Telemetry | undefined,
  { span: spanName, name, clock, queueLength }: Acquiring,
  acquire: () => Promise<T>,
): Promise<T> {
  const tracing = telemetry?.tracing;
  if (tracing === undefined) return acquire();
  const kind = spanName === 'conclave.campaign' ? 'election' : 'lock';
  return tracing.within(spanName, { [`conclave.${kind}.name`]: name }, async (span) => {
    const begin = clock.monotonic();
    queueLength().then(
      (length) => span.set(`conclave.${kind}.queue_length`, length),
      () => undefined,
    );
    try {
      const acquired = await acquire();
      span.set(`conclave.${kind}.acquired`, acquired !== null);
      if (acquired !== null) span.set(`conclave.${kind}.token`, String(acquired.claim.token));
      return acquired;
    } finally {
      span.set(`conclave.${kind}.wait_ms`, clock.monotonic() - begin);
    }
  });
}

/** What is held, for the labels of spans and metrics. */
export interface Holding {
  readonly kind: 'lock' | 'leadership';
  readonly name: string;
}

/** Counts and logs a loss. With `span` there is also a span from now until the end of the holding. */
export function observeHeld(
  telemetry: Telemetry | undefined,
  held: Held,
  { kind, name }: Holding,
  span: boolean,
): void {
  if (telemetry === undefined) return;
  const { tracing, meter, logger } = telemetry;
  const open = span ? tracing?.begin('conclave.lock.hold', holdAttributes(held, name)) : undefined;
  let isLost = false;
  // Only leaderships get a log line. Locks change hands too often.
  const tell = (what: string): void => {
    if (kind === 'leadership') logger?.info(`${what} '${name}'`, { name, token: String(held.token) });
  };
  tell('leads');
  held.validity$.subscribe({
    next: (validity) => {
      if (validity.kind !== 'lost') return;
      isLost = true;
      const { reason } = validity;
      // When the client closes, everything is released on purpose. That does not count as a loss.
      if (reason === 'closed') return;
      meter?.count('conclave_client_losses_total', { kind, reason });
      logger?.warn(`the ${kind} '${name}' is lost: ${reason}`, {
        kind,
        name,
        reason,
        token: String(held.token),
      });
    },
    // The signal gets the error of the loss just after this event, so the span ends in the next microtask.
    complete: () => {
      if (!isLost) tell('has resigned the leadership of');
      inMicrotask(() => open?.end(isLost ? held.signal.reason : undefined));
    },
  });
}

/** Runs the work under a lock in a span. */
export function tracedHolding<T>(
  telemetry: Telemetry | undefined,
  held: Held,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  const tracing = telemetry?.tracing;
  return tracing === undefined
    ? work()
    : tracing.within('conclave.lock.hold', holdAttributes(held, name), work);
}

function holdAttributes(held: Held, name: string): SpanAttributes {
  return { 'conclave.lock.name': name, 'conclave.lock.token': String(held.token) };
}
