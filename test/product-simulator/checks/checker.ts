import { type EnvFileExport } from '@conclave/center-api/archive';
import { type Commit, type Model } from '../model/model.js';
import { type Published } from '../model/published.js';
import { type Exchange, type Request } from '../world/api.js';
import { type Place } from '../world/cast.js';
import { type Command } from '../world/command.js';
import { type Instance, type InstanceEvent } from '../world/instance.js';
import { type World } from '../world/world.js';
import { type Wrapper } from '../world/wrapper.js';

/** A user's export of a namespace as a `.env` file. */
export interface Export extends Place {
  readonly user: string;
  /** True when it includes the inherited values. */
  readonly effective: boolean;
  /** Undefined when it has failed. */
  readonly file: EnvFileExport | undefined;
}

/** What happens in a world. The hooks are called at once, and must not let time pass. */
export interface Observer {
  onRequest?(request: Request): void;
  onExchange?(exchange: Exchange): void;
  onCommit?(commit: Commit): void;
  onInstance?(instance: Instance, event: InstanceEvent): void;
  /** An instance has connected with the values of a preflight check. */
  onConnect?(instance: Instance, name: string): void;
  /** @param published the state when the restart began. It can change while the previous command stops. */
  onLaunch?(wrapper: Wrapper, command: Command, published: Published): void;
  onWebhook?(name: string, body: string): void;
  onExport?(exported: Export): void;
  onMalformedReport?(app: string): void;
  /** No center has run for this long. */
  onOutage?(ms: number): void;
  onDefect?(error: unknown): void;
}

export type Report = (kind: string, message: string) => void;

/** The time that instances and centers get to agree after a disturbance: a lease TTL, and a report's delay. */
export const settleMs = 18_000;

/** Checks one invariant. */
export abstract class Checker implements Observer {
  constructor(
    protected readonly world: World,
    protected readonly report: Report,
  ) {}

  protected get model(): Model {
    return this.world.model;
  }

  protected get isSettled(): boolean {
    return this.world.time.now >= this.world.disturbedUntil + settleMs;
  }

  onCommit?(commit: Commit): void;
  afterStep?(): Promise<void> | void;
  /** Called once, after faults have stopped and rollouts have had the time to end. */
  atEnd?(): Promise<void> | void;
}
