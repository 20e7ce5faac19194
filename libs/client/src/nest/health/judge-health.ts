import { type NamespaceStatus } from '../../config/model/document-view.js';
import { ageOf, type HealthFacts } from './health-facts.js';

export type HealthStatus = 'up' | 'degraded' | 'down';

/** The details of the health check, for operators and dashboards. They can quote a rejected value, but no secret. */
export interface HealthDetails {
  readonly connection: string;
  readonly endpoint?: string;
  /** The current release and its freshness, by namespace. */
  readonly config?: Readonly<Record<string, string>>;
  /** The reasons for a status other than `up`, one sentence each. */
  readonly reasons?: readonly string[];
}

export interface Judgement {
  readonly status: HealthStatus;
  readonly details: HealthDetails;
}

/**
 * Decides the status. `down`: the client is closed or has never reached the store, a configuration was never
 * loaded, a leader is past its deadline, or something is older than `maxStaleMs`. `degraded`: the application
 * works from the cache, without a connection, or with an older release because the newest is rejected or the
 * store has lost it, or a change handler has failed. `up`: everything else.
 */
export function judgeHealth(facts: HealthFacts, maxStaleMs: number): Judgement {
  const down: string[] = [];
  const degraded: string[] = [];
  for (const election of facts.overdueLeaders) {
    down.push(`still leads '${election}' although its deadline has passed`);
  }
  judgeConnection(facts, maxStaleMs, down, degraded);
  for (const [name, status] of facts.config) {
    judgeConfig(name, status, { now: facts.now, maxStaleMs }, down, degraded);
  }
  const reasons = [...down, ...degraded];
  const { connection, config } = facts;
  return {
    status: down.length > 0 ? 'down' : degraded.length > 0 ? 'degraded' : 'up',
    details: {
      connection: connection.kind,
      ...(connection.kind === 'connected' ? { endpoint: connection.endpoint } : {}),
      ...(config.size === 0 ? {} : { config: Object.fromEntries([...config].map(shown)) }),
      ...(reasons.length === 0 ? {} : { reasons }),
    },
  };
}

function shown([name, { release, state, freshness }]: [string, NamespaceStatus]): [string, string] {
  return [name, `${state}${release === '' ? '' : ` ${release}`}, ${freshness.kind}`];
}

function judgeConnection(
  { connection, config, now }: HealthFacts,
  maxStaleMs: number,
  down: string[],
  degraded: string[],
): void {
  switch (connection.kind) {
    case 'connected':
      return;
    case 'closed':
      down.push('the client is closed');
      return;
    case 'idle':
    case 'connecting': {
      const why = 'lastError' in connection ? `: ${connection.lastError?.message ?? ''}` : '';
      // An application with cached configuration works, so it is only degraded.
      (config.size > 0 ? degraded : down).push(`the store has not been reached yet${why}`);
      return;
    }
    case 'suspended': {
      const ageMs = now - connection.since;
      const sentence = `no connection for ${seconds(ageMs)}: ${connection.lastError.message}`;
      (ageMs > maxStaleMs ? down : degraded).push(sentence);
    }
  }
}

function judgeConfig(
  name: string,
  { state, error, failure, release, freshness }: NamespaceStatus,
  { now, maxStaleMs }: { readonly now: number; readonly maxStaleMs: number },
  down: string[],
  degraded: string[],
): void {
  if (state === 'loading') {
    down.push(`the configuration '${name}' was never loaded${error === undefined ? '' : `: ${error}`}`);
    return;
  }
  if (state === 'rejected') {
    degraded.push(
      `the configuration '${name}' stays at release ${release || 'none'}: ${error ?? 'the newest was rejected'}`,
    );
  }
  // A restart would lose the values that the process keeps.
  if (state === 'applied' && error !== undefined) degraded.push(error);
  // A restart would not correct the values, and a probe would restart every instance at once.
  if (failure !== undefined) degraded.push(`a change of the configuration '${name}' has failed: ${failure}`);
  const ageMs = ageOf(freshness, now);
  if (ageMs === undefined) return;
  const sentence = `the configuration '${name}' has been ${freshness.kind} for ${seconds(ageMs)}`;
  (ageMs > maxStaleMs ? down : degraded).push(sentence);
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`;
}
