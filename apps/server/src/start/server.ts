import { join } from 'node:path';
import {
  ClientMemory,
  createMemoryPipePair,
  GrpcServer,
  type GrpcServerOptions,
  nodeRuntime,
  type Pipe,
} from '@conclave/grpc';
import { type ScheduledBackups, startScheduledBackups } from '../backup/scheduled-backups.js';
import { centerDirectory } from '../supervisor/center-folder.js';
import { CenterSupervisor } from '../supervisor/center-supervisor.js';
import { CenterProxy } from '../supervisor/center-proxy.js';
import { wakeCenterForWork } from '../supervisor/center-wake-up.js';
import { createEngine, type Engine } from '../engine/engine.js';
import { NoPeers, type PeerTransport } from '../engine/replica/peer-transport.js';
import { serverVersion } from '../engine/requests/version.js';
import { bindMethods } from '../grpc-api/bind-methods.js';
import { AccessPolicy } from '../http-api/access-policy.js';
import { HttpFront } from '../http-api/http-front.js';
import { bridgeHttp2 } from '../http-api/http2-bridge.js';
import { type ServerLogger } from '../logging/server-logger.js';
import { registerAccessMetrics } from '../metrics/access-metrics.js';
import { registerAdmissionMetrics } from '../metrics/admission-metrics.js';
import { clientVersionHeader, observeGrpcDurations, registerGrpcMetrics } from '../metrics/grpc-metrics.js';
import { registerEventLoopDelay } from '../metrics/event-loop-delay.js';
import { registerProcessMetrics } from '../metrics/process-metrics.js';
import { registerQuantiles } from '../metrics/quantiles.js';
import { type MetricRegistry } from '../metrics/registry.js';
import { registerServerMetrics } from '../metrics/server-metrics.js';
import { type MemberMonitor } from '../monitoring/member-monitor.js';
import { RetentionClock } from '../monitoring/retention-clock.js';
import { exposedUrls, openPeerUrls } from '../options/exposure.js';
import { isLoopback } from '../options/listen-url.js';
import { type ServerOptions } from '../options/server-options.js';
import { defaultLimits } from '../peer/peer-dependencies.js';
import { GrpcPeerTransport } from '../peer/grpc-peer-transport.js';
import { ensureOwnCertificate } from '../certificates/own-certificate.js';
import { AdministratorLinkFile, administratorLinkOf } from './administrator-link.js';
import { type AuthenticationRequirement, authenticationRequirement } from './authentication-requirement.js';
import { registerCertificateMetrics } from './certificate-expiry.js';
import { ClientDrain, drainGraceMs } from './client-drain.js';
import { ClientPorts } from './client-ports.js';
import { connectionLimits } from './connection-limits.js';
import { engineOptionsOf } from './engine-settings.js';
import { explainDirectoryError } from './directory-error.js';
import { loadHttpApplication, type LoadedApplication } from './http-loading.js';
import { memberDirectory } from './member-directory.js';
import { type MemberHome, openDiskHome, type OpenHome } from './member-home.js';
import { askOverNetwork } from './membership.js';
import { type NodePlatform } from './node-platform.js';
import { listMembers, memberNames, viewMembers } from './own-members.js';
import { PeerPorts } from './peer-ports.js';
import { productVersion } from './product-version.js';
import { RebuildGuard } from './rebuild-guard.js';
import { RecoveryRecord } from './recovery-record.js';
import { startMonitor } from './start-monitor.js';
import { type StorageThreads } from './storage-threads.js';

/** The dependencies of a server besides its options. */
export interface ServerDependencies {
  readonly logger: ServerLogger;
  readonly registry: MetricRegistry;
  /** The storage; default: the data directory on a disk of this machine. */
  readonly openHome?: OpenHome;
  /** Threads for the default storage that were started ahead. */
  readonly threads?: StorageThreads;
}

/**
 * gRPC accepts messages that are slightly larger than the largest request. So a request that is too large
 * gets etcd's own error.
 */
const messageSlackBytes = 512 * 1024;

/** How long sending the last answers over HTTP may take. */
const answerGraceMs = 500;

/** A running member with its ports. */
export interface Server {
  /** The client URLs with their actual ports. */
  readonly clientUrls: readonly string[];
  /** Resolves when the member serves clients. Rejects when the server was stopped before that. */
  readonly ready: Promise<void>;
  /** Resolves with the cause when the member has failed. */
  readonly failed: Promise<Error>;
  /**
   * Reads the certificate files and revocation lists again. @throws Error when those of the client ports or of the
   * peer ports cannot be used. These ports keep the old ones then.
   */
  reloadTls(): Promise<void>;
  /** A connection from within this process: the client's end. gRPC only. */
  connect(): Pipe;
  /**
   * Answers running requests, closes streams, writes everything to disk and releases all ports. Idempotent.
   */
  stop(): Promise<void>;
}

/**
 * Starts a member. The ports are bound, the member determines its identity, and the engine recovers its
 * state. Then gRPC is served, and Nest is loaded last.
 *
 * @throws ListenError when an address cannot be listened on; DirectoryError when a directory cannot be used;
 * MembershipError when the cluster does not expect this member; the engine's errors when its data cannot be
 * used.
 */
export async function startServer(options: ServerOptions, parts: ServerDependencies): Promise<Server> {
  const { logger, registry, threads } = parts;
  const front = new HttpFront(accessPolicyOf(options));
  const opened: { close(): Promise<void> }[] = [];
  try {
    await ensureOwnCertificate(options, logger);
    const ports = await ClientPorts.open(options, front, logger);
    opened.push(ports);
    const peerPorts = await PeerPorts.open(options, logger);
    opened.push(peerPorts);
    const openHome = parts.openHome ?? openDiskHome;
    const home = await openHome(options, { logger, registry, threads, peerTls: peerPorts.clientTls });
    const { platform } = home;
    opened.push(platform);
    const transport = await openTransport(options, parts, home, peerPorts);
    opened.push(transport);
    const recovery = new RecoveryRecord(options, logger);
    const engineOptions = recovery.filter(engineOptionsOf(options, home.membership, ports.advertisedUrls));
    const ask = askOverNetwork(peerPorts.clientTls);
    const guard = new RebuildGuard(options, home.membership.identity, ask, logger);
    const retentionClock = new RetentionClock(platform.clock);
    const engine = await createEngine(
      { ...engineOptions, ...home.storage, retentionClock, checkCluster: (stored) => guard.check(stored) },
      platform,
      transport,
    );
    if (parts.openHome === undefined) recovery.update();
    // The clients of the last run will log in again.
    if (engine.state.isAuthEnabled()) platform.passwords.prepare();
    if (transport instanceof GrpcPeerTransport) servePeers(peerPorts, transport, engine);
    // The election needs little CPU time, so clients can connect while it runs.
    ports.peerPriority.endWhen(
      () =>
        !(transport instanceof GrpcPeerTransport) ||
        transport.reachesMajority ||
        engine.state.leader() !== 0n,
    );
    const authentication = authenticationRequirement(options, home.membership.identity);
    const monitor = startMonitor(options, {
      engine,
      transport,
      registry,
      logger,
      clock: platform.clock,
      authentication,
    });
    opened.push({ close: () => Promise.resolve(monitor.stop()) });
    retentionClock.follow(monitor.time, engine.ready);
    return new RunningServer(
      options,
      parts,
      front,
      { client: ports, peer: peerPorts },
      platform,
      engine,
      monitor,
      authentication,
    );
  } catch (error) {
    for (const each of opened.reverse()) await each.close();
    throw explainDirectoryError(error, options);
  }
}

async function openTransport(
  options: ServerOptions,
  { logger, registry }: ServerDependencies,
  { platform: { disk, random }, membership: { identity, others } }: MemberHome,
  peerPorts: PeerPorts,
): Promise<PeerTransport> {
  // Without a peer port nobody could answer, nor be added.
  if (!peerPorts.isListening) return new NoPeers();
  const { clusterId, memberId } = identity;
  return GrpcPeerTransport.open({
    runtime: nodeRuntime,
    disk,
    random,
    logger,
    meter: registry,
    clusterId,
    memberId,
    peerUrls: options.initialAdvertisePeerUrls.map(({ text }) => text),
    acquaintances: others,
    spoolDirectory: `${memberDirectory(options.dataDir)}/incoming`,
    tls: peerPorts.clientTls,
    limits: { receiveBytesMax: defaultLimits.receiveBytesMax + 2 * options.maxRequestBytes },
    onDefect: throwDefect,
  });
}

function servePeers(ports: PeerPorts, transport: GrpcPeerTransport, engine: Engine): void {
  transport.listMembers = () => listMembers(engine);
  ports.serve({
    serve: (pipe, head) => transport.serve(pipe, head),
    members: () => viewMembers(engine),
  });
}

function accessPolicyOf(options: ServerOptions): AccessPolicy {
  const urls = [...options.listenClientUrls, ...options.listenClientHttpUrls, ...options.advertiseClientUrls];
  return new AccessPolicy({
    cors: options.cors,
    hostWhitelist: options.hostWhitelist,
    ownHosts: urls.map(({ host }) => host),
    isLoopbackOnly: exposedUrls(options).length === 0,
  });
}

class RunningServer implements Server {
  readonly ready: Promise<void>;
  readonly failed: Promise<Error>;
  private readonly grpc: GrpcServer;
  private readonly memory: ClientMemory;
  /** Serves the config center of this member, which is let in as the member itself. */
  private readonly ownGrpc: GrpcServer;
  private readonly stopMeasuring: () => void;
  private readonly application: LoadedApplication | undefined;
  private readonly center: CenterSupervisor | undefined;
  private readonly backups: ScheduledBackups;
  private administratorLink: AdministratorLinkFile | undefined;
  private wakeUp: { cancel(): void } | undefined;
  private stopping: Promise<void> | undefined;

  constructor(
    private readonly options: ServerOptions,
    private readonly parts: ServerDependencies,
    private readonly front: HttpFront,
    private readonly ports: { readonly client: ClientPorts; readonly peer: PeerPorts },
    private readonly platform: NodePlatform,
    private readonly engine: Engine,
    private readonly monitor: MemberMonitor,
    private readonly authentication: AuthenticationRequirement,
  ) {
    const grpcOptions = this.grpcOptions();
    // The durations are those of clients. The config center asks over a server of its own.
    const extensive = options.metrics === 'extensive' ? observeGrpcDurations(parts.registry) : undefined;
    const onHandled: GrpcServerOptions['onHandled'] = (method, code, durationMs) => {
      monitor.history.observeCall(method, durationMs);
      extensive?.(method, code, durationMs);
    };
    this.memory = new ClientMemory(options.clientMemoryBytes, nodeRuntime);
    const admission = { memory: this.memory, connectionsMax: connectionLimits().grpc, takesTurns: true };
    this.grpc = new GrpcServer({ ...grpcOptions, onHandled, ...admission });
    bindMethods(this.grpc, engine.methods);
    this.ownGrpc = new GrpcServer(grpcOptions);
    bindMethods(this.ownGrpc, engine.methods, true);
    monitor.serve(this.ownGrpc);
    monitor.time.serve(this.grpc);
    monitor.connections = () => this.grpc.stats.connectionsOpen;
    this.stopMeasuring = this.registerMetrics();
    this.backups = startScheduledBackups(options, engine, platform, () => memberNames(engine));
    ports.client.serve((pipe, head) => this.grpc.serve(pipe, head));
    this.failed = engine.failed;
    this.ready = engine.ready.then(() => this.announce());
    this.ready.catch(() => undefined);
    if (ports.client.isListening && options.center === 'on') this.center = this.openCenter();
    if (ports.client.isListening)
      this.application = loadHttpApplication(engine, front, options, { ...parts, memory: this.memory });
  }

  get clientUrls(): readonly string[] {
    return this.ports.client.clientUrls;
  }

  connect(): Pipe {
    const [client, server] = createMemoryPipePair(nodeRuntime);
    this.grpc.serve(server);
    return client;
  }

  async reloadTls(): Promise<void> {
    await ensureOwnCertificate(this.options, this.parts.logger);
    // A mistake in the files of one side must not keep in force what was revoked on the other.
    const sides = await Promise.allSettled([this.ports.client.reloadTls(), this.ports.peer.reloadTls()]);
    const mistakes = sides.flatMap((side) => (side.status === 'rejected' ? [side.reason as Error] : []));
    if (mistakes.length > 1) throw new Error(mistakes.map(({ message }) => message).join('; '));
    if (mistakes[0] !== undefined) throw mistakes[0];
  }

  stop(): Promise<void> {
    this.stopping ??= this.shutDown();
    return this.stopping;
  }

  /** The config center starts with the first request for it, or when the store has background work. */
  private openCenter(): CenterSupervisor {
    const { centerReleases: releases, centerAuditDays: auditDays, centerDatabase, dataDir } = this.options;
    const isInMemory = this.parts.openHome !== undefined;
    const directory = isInMemory ? undefined : centerDirectory(dataDir);
    const own = directory === undefined ? undefined : join(directory, 'index.sqlite');
    const { tls, peerTls, centerProxy, centerProxyBypass } = this.options;
    const caFiles = [tls, peerTls].flatMap((side) => side?.trustedCaFile || []);
    const requiresAuth = this.authentication === 'required';
    const center = new CenterSupervisor({
      version: productVersion,
      history: { releases, auditDays },
      directory,
      publicHosts: this.options.hostWhitelist,
      keyring: this.options.centerKeyring,
      hasBackups: this.options.backupDir !== '',
      proxy: centerProxy === '' ? undefined : { url: centerProxy, bypass: centerProxyBypass },
      certificates: tls && { certFile: tls.certFile, caFiles },
      index: centerDatabase === '' ? own : centerDatabase,
      administratorLink: requiresAuth ? administratorLinkOf(dataDir) : undefined,
      logger: this.parts.logger,
      takeHttp2: (pipe, head) => this.ownGrpc.serve(pipe, head),
      clock: this.platform.clock,
      onKilled: () => proxy.disconnect(),
      onResigned: (leases) => this.engine.abandonLeases(leases),
      registry: this.parts.registry,
    });
    const proxy: CenterProxy = new CenterProxy(center);
    proxy.requiresLogin = () => requiresAuth || this.engine.state.isAuthEnabled();
    proxy.outOfServiceText = () => this.engine.state.outOfServiceText();
    this.engine.onOutOfService = () => {
      // Long polls would otherwise miss releases until they expire.
      proxy.disconnect();
      center.resign();
    };
    this.front.delegate(proxy);
    this.monitor.centerJobs = () => center.jobs();
    this.monitor.masterKeys = () => center.masterKeys();
    this.wakeUp = wakeCenterForWork({
      hasKeys: (prefix) => this.engine.state.leader() !== 0n && this.engine.state.hasKeys(prefix),
      isLeader: () => this.engine.state.leader() === this.engine.state.memberId,
      after: (ms, callback) => this.platform.clock.after(ms, callback),
      start: () => center.ready(),
    });
    return center;
  }

  private keepAdministratorLink(consoleUrl: string): void {
    const file = administratorLinkOf(this.options.dataDir);
    const { clock, logger } = this.platform;
    const isEnabled = this.engine.state.isAuthEnabled;
    this.administratorLink = new AdministratorLinkFile(file, consoleUrl, isEnabled, { clock, logger });
    this.administratorLink.start();
  }

  private async shutDown(): Promise<void> {
    const { logger } = this.parts;
    logger.info('stopping: no new connections, finishing requests in flight');
    const { grpc, engine, monitor, platform } = this;
    const clients = new ClientDrain({ grpc, engine, monitor, clock: platform.clock, logger });
    // The ports are released at once. The promise resolves when the last connection is closed.
    const portsClosed = this.ports.client.close();
    this.front.drain();
    this.administratorLink?.stop();
    this.wakeUp?.cancel();
    this.monitor.stop();
    const backupsStopped = this.backups.stop();
    await Promise.all([this.center?.stop(), clients.moveClients()]);
    const drained = this.grpc.drain(drainGraceMs + 1_000);
    await this.engine.drain();
    await clients.unaryCallsDone();
    await this.application?.close();
    await this.engine.close();
    await this.ports.peer.close();
    await this.grpc.close();
    await this.ownGrpc.close();
    await drained;
    await this.front.close(answerGraceMs);
    await portsClosed;
    await backupsStopped;
    await this.platform.close();
    this.stopMeasuring();
    logger.info('stopped');
  }

  private grpcOptions(): GrpcServerOptions {
    const { options } = this;
    const orNever = (milliseconds: number): number =>
      milliseconds === 0 ? Number.POSITIVE_INFINITY : milliseconds;
    return {
      maxReceiveBytes: options.maxRequestBytes + messageSlackBytes,
      maxConcurrentStreams: options.maxConcurrentStreams,
      keepaliveIntervalMs: orNever(options.grpcKeepaliveInterval),
      keepaliveTimeoutMs: orNever(options.grpcKeepaliveTimeout),
      minPingIntervalMs: options.grpcKeepaliveMinTime,
      advertisePingInterval: true,
      // If HTTP has its own URLs, the gRPC ports do not serve it in any version.
      ...(options.listenClientHttpUrls.length > 0
        ? {}
        : { onHttp2Request: (exchange) => bridgeHttp2(exchange, this.front) }),
      onDefect: (error, where) => throwDefect(error, where),
      countCallsBy: clientVersionHeader,
    };
  }

  private registerMetrics(): () => void {
    const { registry } = this.parts;
    const { state } = this.engine;
    registerGrpcMetrics(registry, () => this.grpc.stats);
    registerAdmissionMetrics(registry, {
      memory: this.memory,
      grpc: () => this.grpc.stats,
      ports: () => this.ports.client.stats,
    });
    const { client, peer } = this.ports;
    registerCertificateMetrics(registry, () => [...client.certificateExpiries, ...peer.certificateExpiries]);
    registerQuantiles(registry);
    registerServerMetrics(registry, {
      memberId: state.memberId,
      serverVersion,
      clusterVersion: () => state.clusterVersion(),
      outOfServiceCause: () => state.outOfServiceCause(),
      raisedAlarms: () => state.raisedAlarms(),
    });
    registerAccessMetrics(registry, { ...state, hasOpenPeerPort: openPeerUrls(this.options).length > 0 });
    registerProcessMetrics(registry, (this.platform.clock.wall() - this.platform.clock.now()) / 1_000);
    return registerEventLoopDelay(registry, this.platform.clock);
  }

  /** Logs the lines that supervisors and scripts wait for, in etcd's words and order. */
  private announce(): void {
    const { logger } = this.parts;
    const { state } = this.engine;
    const clientUrls = this.ports.client.advertisedUrls;
    logger.info('published local member to cluster through raft', {
      'local-member-id': state.memberId.toString(16),
      'local-member-attributes': `{Name:${this.options.name} ClientURLs:[${clientUrls.join(' ')}]}`,
      'cluster-id': state.clusterId.toString(16),
    });
    logger.info('ready to serve client requests', { 'client-urls': this.clientUrls });
    const clientUrl = this.ports.client.browserUrl;
    if (this.center !== undefined && clientUrl !== undefined) {
      const url = `${clientUrl}/console/`;
      logger.info('serving the console', { url });
      if (this.authentication === 'required') this.keepAdministratorLink(url);
    }
    logger.info('enabled capabilities for version', {
      'cluster-version': (state.clusterVersion() ?? '').replace(/\.\d+$/, ''),
    });
    for (const url of this.options.listenClientUrls) {
      const message = 'serving client traffic insecurely; this is strongly discouraged!';
      if (url.scheme === 'http' && !isLoopback(url.host))
        logger.warn(message, { address: `${url.host}:${url.port}` });
    }
  }
}

/**
 * A method that throws has violated an invariant. The member stops with the cause instead of continuing (see
 * main.ts).
 */
function throwDefect(error: unknown, where: string): void {
  queueMicrotask(() => {
    throw new Error(`defect in ${where}`, { cause: error });
  });
}
