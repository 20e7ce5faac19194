import { type ClusterState } from './apply/cluster-state.js';
import { newestCommandFormat, Proposer } from './apply/command.js';
import { StateMachine } from './apply/state-machine.js';
import { Sessions } from './auth/sessions.js';
import { DamageControl, type DamageDependencies } from './damage/damage-control.js';
import { checkMemorySnapshot } from './damage/memory-snapshot-check.js';
import { type EngineOptions } from './engine-options.js';
import { type EnginePlatform, type Storage } from './engine-storage.js';
import { Lessor } from './lease/lessor.js';
import { MvccStore } from './mvcc/mvcc-store.js';
import { leaseTtlObserver } from './operation-metrics.js';
import { RawNode } from './raft/raw-node.js';
import { Compactor } from './replica/compactor.js';
import { LeadershipTransfer } from './replica/leadership-transfer.js';
import { LeaseRenewal } from './replica/lease-renewal.js';
import { MemberHealth } from './replica/member-health.js';
import { type PeerTransport } from './replica/peer-transport.js';
import { Replica } from './replica/replica.js';
import { type ReplicaListener } from './replica/replica-listener.js';
import { Roster } from './replica/roster.js';
import { ServiceState } from './replica/service-state.js';
import { CheckedStreams } from './requests/guards/checked-stream.js';
import { RejectedLogins } from './requests/auth/rejected-logins.js';
import { ClientList } from './requests/clients/client-list.js';
import { KeyNotes } from './requests/clients/key-notes.js';
import { PendingPromotion } from './requests/cluster/pending-promotion.js';
import { WaitingCalls } from './requests/concurrency/waiting-calls.js';
import { EarlyRequests } from './requests/guards/early-requests.js';
import { LeaderlessStreams } from './requests/guards/leaderless-streams.js';
import { LeaseListings } from './requests/lease/lease-listings.js';
import { OpenWatches } from './requests/watch/open-watches.js';
import { type MemberComponents } from './requests/member-components.js';
import { ResponseHeader } from './requests/response-header.js';
import { StoreUsage } from './requests/space/store-usage.js';
import { WatchHub } from './watch/watch-hub.js';

/** All components of a member, except those that only `engine.ts` needs. */
export interface EngineComponents extends MemberComponents {
  readonly roster: Roster;
  readonly usage: StoreUsage;
}

/** The callbacks of the components. */
export interface ComponentsListener extends ReplicaListener {
  /** Called when watches lag. `hub.runCatchUp` must then be called, but not within this call. */
  readonly catchUpWanted: () => void;
  /** This member has left service, so it must send its clients away. */
  readonly left: () => void;
  /** Proposes this member's name and URLs. */
  readonly publish: (done: () => void) => void;
}

/**
 * Creates the components of a member on its open storage, and connects them. Nothing runs yet, so no
 * component calls another one before the start.
 */
export function assemble(
  options: EngineOptions,
  platform: EnginePlatform,
  transport: PeerTransport,
  storage: Storage,
  listener: ComponentsListener,
): EngineComponents {
  const { clock, logger } = platform;
  const { backend, identity } = storage;
  const store = MvccStore.open(backend);
  const lessor = recoverLeases(options, platform, storage);
  const streams = new CheckedStreams();
  const clients = new ClientList(clock.now());
  const sessions = new Sessions(clock, 1_000 * (options.authTokenTtlSeconds ?? 300));
  const machine: StateMachine = new StateMachine(
    { backend, store, lessor },
    {
      applied: platform.onApplied,
      changed: (changes, caller) => {
        usage.record(caller, changes);
        hub.notify(changes);
      },
      compacted: () => compactor.wake(),
      raised: listener.restored,
      configured: (change, index) => replica.configured(change, index),
      membersChanged: () => roster.refresh(),
      rightsChanged: (concerned) => streams.rightsChanged(concerned),
      loggedIn: (digest, index, user) => sessions.begin(digest, index, user),
    },
  );
  const replica: Replica = createReplica(options, platform, transport, storage, machine, listener);
  const usage = new StoreUsage(store, machine.auth, options.limits.quotaBackendBytes);
  const hub = createHub(options, platform, storage, store, replica, listener);
  const { memberId } = identity;
  const { electionMs: lingerMs, compactionRowsPerSlice } = options;
  const roster = new Roster({ memberId, machine, replica, transport, clock, logger, lingerMs });
  const compactor = new Compactor(store, machine, backend, clock, platform.meter, compactionRowsPerSlice);
  return {
    replica,
    ...selfChecks(options, platform, listener, { backend, store, machine, replica, transport }),
    machine,
    store,
    lessor,
    listings: new LeaseListings(lessor, replica, clock),
    hub,
    backend,
    compactor,
    renewal: new LeaseRenewal({ replica, machine, lessor, clock }),
    ...electionTimed(options, platform, replica),
    ...membershipComponents(options, platform, replica, machine),
    early: new EarlyRequests(clock),
    watches: new OpenWatches(),
    waiting: new WaitingCalls(clock),
    streams,
    sessions,
    clients,
    rejectedLogins: new RejectedLogins(machine.auth, clock),
    keyNotes: new KeyNotes(clients, (lease) => lessor.keysOf(lease)),
    askForClients: (member, request, timeoutMs) => transport.askForClients(member, request, timeoutMs),
    peers: transport,
    roster,
    usage,
    header: new ResponseHeader(identity.clusterId, memberId, () => replica.term),
    ...platformComponents(platform),
    outdatedMembers: () => outdatedMembers(machine.cluster, transport, memberId),
    spoolDirectory: spoolDirectoryOf(options),
    limits: options.limits,
    requiresAuth: options.requiresAuth === true,
    identity,
  };
}

/** The components that decide whether this member is fit to serve. */
function selfChecks(
  options: EngineOptions,
  platform: EnginePlatform,
  listener: ComponentsListener,
  parts: Pick<DamageDependencies, 'backend' | 'store' | 'machine' | 'replica' | 'transport'>,
): Pick<EngineComponents, 'damage' | 'service'> {
  const { logger, disk, checkSnapshot = (path) => checkMemorySnapshot(disk, path) } = platform;
  const damage = new DamageControl({ ...platform, ...listener, ...parts, checkSnapshot }, options);
  return { damage, service: new ServiceState({ ...listener, ...parts, logger, damage }, options) };
}

function platformComponents(
  platform: EnginePlatform,
): Pick<EngineComponents, keyof EngineComponents & keyof EnginePlatform> {
  const { clock, random, meter, disk, logger, passwords, jsonWebTokens } = platform;
  return { clock, random, meter, disk, logger, passwords, jsonWebTokens };
}

/** The components whose deadlines derive from the election timeout. */
function electionTimed(
  { electionMs }: EngineOptions,
  { clock }: EnginePlatform,
  replica: Replica,
): Pick<EngineComponents, 'transfer' | 'leaderless'> {
  return {
    transfer: new LeadershipTransfer(replica, clock, electionMs),
    leaderless: new LeaderlessStreams(3 * electionMs),
  };
}

/** The components that a leader needs to change the members. */
function membershipComponents(
  { electionMs, promotionFile }: EngineOptions,
  platform: EnginePlatform,
  replica: Replica,
  machine: StateMachine,
): Pick<EngineComponents, 'health' | 'pendingPromotion'> {
  const health = new MemberHealth(electionMs);
  const pendingPromotion = new PendingPromotion({ ...platform, replica, machine, health }, promotionFile);
  return { health, pendingPromotion };
}

function recoverLeases(options: EngineOptions, { meter }: EnginePlatform, { backend }: Storage): Lessor {
  const checkpointIntervalSeconds = options.leaseCheckpointIntervalSeconds;
  return Lessor.recover(backend, { checkpointIntervalSeconds, onGranted: leaseTtlObserver(meter) });
}

/** The members that have not said that they read the newest command format. */
function outdatedMembers(cluster: ClusterState, transport: PeerTransport, own: bigint): readonly string[] {
  return cluster.members
    .filter(({ ID }) => ID !== own && transport.commandFormatOf(ID) < newestCommandFormat)
    .map(({ ID, name, peerURLs }) => `${name === '' ? ID.toString(16) : name} (${peerURLs.join(', ')})`)
    .sort();
}

function createReplica(
  options: EngineOptions,
  platform: EnginePlatform,
  transport: PeerTransport,
  { backend, wal, identity, recovered }: Storage,
  machine: StateMachine,
  listener: ReplicaListener,
): Replica {
  const { clock, random, logger, meter, disk } = platform;
  const { memberId } = identity;
  const hasPeers = (): boolean => machine.cluster.members.length > 1;
  const raft = new RawNode(raftConfig(options, platform, memberId, hasPeers), recovered);
  const proposer = new Proposer(memberId, random.uint64());
  const spoolDirectory = spoolDirectoryOf(options);
  return new Replica(
    {
      raft,
      wal,
      machine,
      backend,
      transport,
      clock,
      logger,
      meter,
      proposer,
      disk,
      memberId,
      spoolDirectory,
    },
    {
      heartbeatMs: options.heartbeatMs,
      electionMs: options.electionMs,
      // etcd waits this long for a proposal, too.
      requestTimeoutMs: 5_000 + 2 * options.electionMs,
      leaderlessMs: 2 * options.electionMs,
      proposalBytesMax: 256 << 20,
    },
    listener,
  );
}

function spoolDirectoryOf({ directory }: EngineOptions): string {
  return `${directory}/spool`;
}

function createHub(
  options: EngineOptions,
  { clock, random }: EnginePlatform,
  { identity }: Storage,
  store: MvccStore,
  replica: Replica,
  listener: ComponentsListener,
): WatchHub {
  return new WatchHub(store, {
    clock,
    random,
    header: () => ({ ...identity, raftTerm: replica.term }),
    progressIntervalMs: options.watchProgressIntervalMs,
    fragmentBytes: options.limits.maxRequestBytes + (512 << 10),
    onWork: listener.catchUpWanted,
  });
}

function raftConfig(
  options: EngineOptions,
  platform: EnginePlatform,
  id: bigint,
  hasPeers: () => boolean,
): ConstructorParameters<typeof RawNode>[0] {
  return {
    id,
    electionTicks: Math.max(2, Math.round(options.electionMs / options.heartbeatMs)),
    heartbeatTicks: 1,
    random: platform.random,
    maxInflightMessages: 512,
    maxInflightBytes: 64 << 20,
    maxMessageBytes: 1 << 20,
    maxUncommittedBytes: 256 << 20,
    // Without other members, nobody can lag behind, so applied entries need not stay in memory.
    get retainedEntries() {
      return hasPeers() ? (options.retainedEntries ?? 5_000) : 0;
    },
    maxRetainedEntries: options.maxRetainedEntries ?? 100_000,
    get maxRetainedBytes() {
      return hasPeers() ? 64 << 20 : 0;
    },
  };
}
