import { etcdserverpb as pb } from '@conclave/protocol';
import { newestCommandFormat } from '../../../apps/server/src/engine/apply/command.js';
import { quickPasswords } from '../../../apps/server/src/engine/auth/testing/quick-passwords.js';
import { MemoryBackend } from '../../../apps/server/src/engine/backend/memory-backend.js';
import { type EngineOptions } from '../../../apps/server/src/engine/engine-options.js';
import { createEngine, type Engine } from '../../../apps/server/src/engine/engine.js';
import { type Clock } from '../../../apps/server/src/engine/platform/clock.js';
import { SimulatedDisk } from '../../../apps/server/src/engine/platform/simulated-disk.js';
import { type PeerMessage } from '../../../apps/server/src/engine/replica/peer-message.js';
import { NoPeers, type PeerTransport } from '../../../apps/server/src/engine/replica/peer-transport.js';
import { type Draw } from '../../simulator/world/fate.js';
import { silentLogger as logger, silentMeter as meter } from '../../simulator/world/silence.js';
import { Connection, endpoint } from './connection.js';
import { epochMs, Process, type Time } from './time.js';

export type LeaderChange = 'election' | 'transfer';

const commonOptions = {
  directory: '/data',
  clusterId: 0xc1n,
  limits: { maxRequestBytes: 1_572_864, maxTxnOps: 128, quotaBackendBytes: 0, minLeaseTtlSeconds: 1 },
  autoCompaction: { mode: 'periodic', retention: 0 },
  watchProgressIntervalMs: 600_000,
  walSegmentBytes: 262_144,
  walBatchBytes: 262_144,
} as const;

/** The members of the production engine. Their disks and their network take no time. */
export class Store {
  private members: readonly Engine[] = [];
  private readonly transports: PeerTransport[] = [];
  /** A leader whose messages are lost until the others have replaced it. */
  private muted: bigint | undefined;
  private connections = 0;

  private constructor(private readonly time: Time) {}

  static async start(time: Time, count: number, newRandom: () => Draw): Promise<Store> {
    const store = new Store(time);
    const starting = Array.from({ length: count }, (_, at) =>
      startEngine(optionsOf(at, count), time, newRandom(), store.addTransport()),
    );
    const members = await time.complete(Promise.all(starting));
    if (members === undefined) throw new Error('the store did not start');
    store.members = members;
    return store;
  }

  get leader(): Engine | undefined {
    return this.members.find(({ state }) => state.leader() === state.memberId);
  }

  /** Spreads connections over the members, so that both leaders and followers have clients. */
  nextMember(): Engine {
    return this.members[this.connections++ % this.members.length];
  }

  rejectedLogins(): readonly object[] {
    return this.members.flatMap(({ state }) => state.rejectedLogins());
  }

  changeLeader(by: LeaderChange): void {
    const { leader, members } = this;
    if (leader === undefined || members.length === 1 || this.muted !== undefined) return;
    if (by === 'election') return void (this.muted = leader.state.memberId);
    const targetID = members[(members.indexOf(leader) + 1) % members.length].state.memberId;
    const request = pb.MoveLeaderRequest.encode({ targetID }).finish();
    void new Connection(leader, new Process(this.time), { isOwn: true })
      .unary('/etcdserverpb.Maintenance/MoveLeader', request, { metadata: {}, timeoutMs: 8_000 })
      // An election can overtake it.
      .catch(() => undefined);
  }

  private addTransport(): PeerTransport {
    const transport = Object.assign(new NoPeers(), {
      commandFormatOf: () => newestCommandFormat,
      send: (messages: readonly PeerMessage[]) => messages.forEach((message) => this.deliver(message)),
    });
    this.transports.push(transport);
    return transport;
  }

  /** A muted member still receives, so no member lags, and the model learns of every commit first. */
  private deliver(message: PeerMessage): void {
    if (this.members.some(({ state }) => ![0n, this.muted].includes(state.leader()))) this.muted = undefined;
    if (message.from === this.muted) return;
    // Members must share no memory.
    const copy = structuredCopy(message);
    this.time.after(0, () => this.transports[Number(message.to) - 1].onMessage?.(copy));
  }
}

export function structuredCopy<T>(value: T): T {
  if (value instanceof Uint8Array) return Buffer.from(value) as T;
  if (Array.isArray(value)) return value.map(structuredCopy) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, structuredCopy(each)])) as T;
}

export function optionsOf(at: number, count: number): EngineOptions {
  const foundingMembers = Array.from({ length: count }, (_, each) => ({
    id: BigInt(each + 1),
    name: `member-${each + 1}`,
    peerUrls: [`http://member-${each + 1}:2380`],
  }));
  const { id: memberId, name, peerUrls } = foundingMembers[at];
  // A single member needs no heartbeats, and they would be most of the events.
  const timing =
    count === 1 ? { heartbeatMs: 1_000, electionMs: 5_000 } : { heartbeatMs: 200, electionMs: 1_000 };
  return { ...commonOptions, ...timing, memberId, name, peerUrls, foundingMembers, clientUrls: [endpoint] };
}

export async function startEngine(
  options: EngineOptions,
  time: Time,
  random: Draw,
  transport: PeerTransport,
): Promise<Engine> {
  const clock: Clock = {
    now: () => time.now,
    wall: () => epochMs + time.now,
    after: (delayMs, callback) => time.after(delayMs, callback),
    defer: (callback) => void time.after(0, callback),
  };
  const disk = new SimulatedDisk({
    schedule: (_effect, callback) => clock.defer(callback),
    random,
    now: () => time.now,
  });
  const engine = await createEngine(
    options,
    {
      ...{ clock, disk, random, logger, meter },
      passwords: quickPasswords,
      openBackend: (directory) =>
        Promise.resolve(
          new MemoryBackend({ clock, poisonsReads: false, snapshots: { disk, directory, logger } }),
        ),
      lockDirectory: () => Promise.resolve({ release: () => Promise.resolve() }),
    },
    transport,
  );
  await engine.ready;
  return engine;
}
