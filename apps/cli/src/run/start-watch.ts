import { failuresMax } from '@conclave/client/internal';

type HealthCheck = () => Promise<{ readonly healthy: boolean; readonly reason: string }>;

export interface StartSigns {
  /** The time that has passed since the start. */
  readonly elapsedMs: number;
  /** The time that a start may take: until then a failed check does not count, and silence is no success. */
  readonly presumedMs: number;
  /** Runs `--health`. */
  readonly health: HealthCheck | undefined;
  /** For each SDK in the command, whether its application has started. */
  readonly modules: () => readonly boolean[];
  readonly now: () => number;
  /** Rejects when the signal aborts. */
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>;
}

/** A module that has connected is known to be starting, so it gets far more time. */
const moduleLimitMs = 5 * 60_000;
const moduleIntervalMs = 200;
/** As for the SDK's health checks. */
const healthIntervalMs = 2_000;

/** Resolves to undefined when the application is up, and otherwise to the reason. Never rejects. */
export async function untilUp(signs: StartSigns, signal: AbortSignal): Promise<string | undefined> {
  const { health, now } = signs;
  const presumedAt = now() - signs.elapsedMs + signs.presumedMs;
  try {
    const problem = health && (await untilHealthy(health, signs, presumedAt, signal));
    // A health check can pass while a module's application is still starting.
    if (problem !== undefined || (health && signs.modules().length === 0)) return problem;
    return await untilStarted(signs, presumedAt, signal);
  } catch {
    return 'the command was replaced before it was up';
  }
}

async function untilHealthy(
  health: HealthCheck,
  { now, wait, presumedMs }: StartSigns,
  presumedAt: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (let failures = 0; ; await wait(healthIntervalMs, signal)) {
    const counts = now() >= presumedAt;
    const { healthy, reason } = await health();
    if (healthy) return undefined;
    if (counts && (failures += 1) === failuresMax)
      return `the command was not up after ${presumedMs} ms: ${reason}; if it needs longer to start, increase --settle`;
  }
}

async function untilStarted(
  { now, wait, modules }: StartSigns,
  presumedAt: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (; ; await wait(moduleIntervalMs, signal)) {
    const started = modules();
    if (started.length === 0 ? now() >= presumedAt : started.every(Boolean)) return undefined;
    if (now() >= presumedAt + moduleLimitMs)
      return 'the ConclaveModule in the command had not started 5 minutes after --settle';
  }
}
