import { createClient, type Clock, type ConclaveClient, type TransportFactory } from '@conclave/client';
import { type Observable } from 'rxjs';
import { stepsOf } from '../../../libs/client/src/base/application-phase.js';
import { type ClientParts } from '../clients/connection.js';
import { Gate } from '../world/gate.js';
import { numberOfClientUrl } from '../world/identity.js';
import { SimulatedClock, type ClockError } from '../world/simulated-clock.js';
import { type ClientPath } from './client-path.js';
import { MemberTransport } from './member-transport.js';
import { oldKeyPrefix, workerConfig } from './migration.js';
import { type SdkLeases } from './sdk-leases.js';
import { type WorkerProfile } from './worker-profile.js';

/** What the connections of a worker's process share. */
export interface ProcessParts extends ClientParts {
  readonly number: number;
  readonly gate: Gate;
  readonly clock: Clock;
  readonly path: ClientPath;
  readonly leases: SdkLeases;
  readonly transports: Set<MemberTransport>;
}

export interface WorkerMachine {
  readonly number: number;
  readonly path: ClientPath;
  readonly clock: ClockError;
  /** The difference between the wall clock and true time in milliseconds. */
  wallOffsetMs: number;
}

/** What the processes of workers need from their world. */
export interface WorkerParts extends ClientParts {
  readonly leases: SdkLeases;
  readonly profile: WorkerProfile;
  /** The addresses of all members that have a machine. */
  readonly endpoints: Observable<readonly string[]>;
  readonly keyPrefix?: string;
  /** Changes the transport between the client and the network. */
  readonly wrapTransport: (transports: TransportFactory, clock: Clock) => TransportFactory;
}

/**
 * A process with a production client. All its events pass through its gate. So the process can be stopped and
 * killed; nothing in it runs afterwards.
 */
export class WorkerProcess {
  readonly gate: Gate;
  readonly clock: Clock;
  readonly client: ConclaveClient;
  readonly transports = new Set<MemberTransport>();
  isDead = false;

  constructor(parts: WorkerParts, machine: WorkerMachine, life: number) {
    const { schedule, fate, members, endpoints } = parts;
    const { number, path } = machine;
    const gate = (this.gate = new Gate(schedule));
    const clock = (this.clock = clockOf(parts, machine, gate));
    const { transports } = this;
    const given: ProcessParts = { ...parts, number, gate, clock, path, transports };
    const connect: TransportFactory = (endpoint, options) => {
      const transport = new MemberTransport(given, members[numberOfClientUrl(endpoint) - 1], options);
      transports.add(transport);
      // Promises still settle after an exit, but no request may leave.
      if (this.isDead) transport.abandon();
      return transport;
    };
    const draw = fate.draw('production client', number, life);
    this.client = createClient({
      endpoints,
      clock,
      random: () => draw.next(),
      transport: parts.wrapTransport(connect, clock),
      onWarning: () => {},
      retry: { base: '50ms', max: '1s' },
      requestTimeout: '3s',
      ...(parts.keyPrefix === undefined ? {} : { keyPrefix: parts.keyPrefix }),
      ...(parts.profile.deployment === undefined ? {} : { config: workerConfig, keyPrefix: oldKeyPrefix }),
    });
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.setTimer(ms, resolve));
  }

  broken(member: ClientParts['members'][number]): void {
    for (const transport of [...this.transports]) if (transport.member === member) transport.lost();
  }

  /** Exits the process. Returns the encoded transactions that the SDK's exit thread would send. */
  exit(): readonly Uint8Array[] {
    this.kill();
    return stepsOf(this.client)!.exit();
  }

  /** Kills the process. Members see its connections end. */
  kill(): void {
    this.isDead = true;
    for (const transport of this.transports) transport.abandon();
    this.gate.halt();
  }
}

export function clockOf({ schedule }: WorkerParts, machine: WorkerMachine, gate: Gate): Clock {
  const wallOffset = (): number => machine.wallOffsetMs;
  const clock = new SimulatedClock(schedule, gate, machine.clock, wallOffset, () => 0);
  return {
    monotonic: () => clock.now(),
    wall: () => clock.wall(),
    setTimer: (delayMs, callback) => clock.after(delayMs, callback),
  };
}
