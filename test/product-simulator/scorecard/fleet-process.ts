import { type ConfigOptions } from '@conclave/client';
import { type Effect, type Fleet } from './scenario.js';
import { type Site, subject } from './site.js';

/** What the supervisor gives a process. */
export interface Placement {
  readonly site: Site;
  readonly fleet: Fleet;
  readonly id: string;
  readonly build: string;
  readonly isTask: boolean;
  /** What a released value does to this build. */
  readonly effectOf: (value: unknown) => Effect;
  readonly onEnd: (hasCrashed: boolean) => void;
}

/** A process of the fleet, as its supervisor sees it. */
export interface FleetProcess {
  readonly isUp: boolean;
  /** Sends SIGTERM. */
  stop(): void;
  /** Sends SIGKILL. */
  kill(): void;
}

export function identityOf({ id, build }: Pick<Placement, 'id' | 'build'>): ConfigOptions {
  const { env, app } = subject;
  return { env, app, instanceId: id, build, address: '127.0.0.1', cache: false, environment: {} };
}
