import { createEngine, type Engine } from '../../../apps/server/src/engine/engine.js';
import { type QuarantineError } from '../../../apps/server/src/engine/engine-quarantine.js';
import { type EnginePlatform } from '../../../apps/server/src/engine/engine-storage.js';
import { quickPasswords } from '../../../apps/server/src/engine/auth/testing/quick-passwords.js';
import { type Backend } from '../../../apps/server/src/engine/backend/backend.js';
import { type MemoryBackend } from '../../../apps/server/src/engine/backend/memory-backend.js';
import { SimulatedDisk, type DiskEffect } from '../../../apps/server/src/engine/platform/simulated-disk.js';
import { DiskModel } from '../../../apps/server/src/engine/platform/simulated-disk-model.js';
import { NoPeers, type PeerTransport } from '../../../apps/server/src/engine/replica/peer-transport.js';
import { foundingIndex } from '../checks/committed-log.js';
import { checkExpiryTerm } from '../checks/expiry-check.js';
import { MemberLog } from '../checks/member-log.js';
import { SimulatedTransport } from '../network/simulated-transport.js';
import { spoolDirectory } from '../network/state-transfer.js';
import { engineOptions, promotionDirectory } from './engine-settings.js';
import { watchBoot } from './boot.js';
import { Gate } from './gate.js';
import { type MemberParts, type Process } from './member-parts.js';
import { CrashPoints } from './crash-points.js';
import { silentLogger, silentMeter } from './silence.js';
import { SimulatedClock } from './simulated-clock.js';
import { SimulatedStore, type StoreOwner } from './simulated-store.js';
import { isNoSpace, StorageFaults } from './storage-faults.js';
import { gaveUp, Violation } from './violation.js';

export interface DiskSnapshot {
  readonly files: DiskModel;
  readonly store: MemoryBackend;
}

/** One member. This class starts it, breaks it, and starts it again. */
export class Member {
  wallOffsetMs = 0;
  /**
   * Why the member is not restarted: the cluster removed it, its disk was lost together with everything that it
   * had promised, it rejects its outdated disk, or its machine is off.
   */
  gone: 'removed' | 'wiped' | 'quarantined' | 'off' | undefined;
  /** True when a forced recovery has excluded the member. It has another history, and gets no clients. */
  isExcluded = false;
  readonly points: CrashPoints;
  readonly faults: StorageFaults;
  readonly log: MemberLog;
  /** Called when the connections of clients break. */
  onDown: (() => void) | undefined;
  onServing: (() => void) | undefined;
  private process: Process | undefined;
  private processes = 0;
  private files = new DiskModel();
  private readonly store: SimulatedStore;
  private capacityBytes = Number.POSITIVE_INFINITY;
  /** True when the disk was limited while the process ran, even if there is room now. */
  private wasLimited = false;
  private stalls = 0;
  private forcesNewCluster = false;
  /** Distinguishes the fates of members. */
  private readonly place: number;

  /** The generation that accepts no new connections of workers, because it is stopping. */
  closedPortOf: number | undefined;

  constructor(private readonly parts: MemberParts) {
    this.place = (parts.identity.number - 1) << 16;
    this.store = new SimulatedStore(parts, this.place, this.prefix);
    this.log = new MemberLog(parts.log, () => this.store.applied);
    const { profile, identity } = parts;
    const grayMs = profile.grayMember === identity.number ? profile.grayMs : 0;
    this.faults = new StorageFaults(parts.fate, parts.profile.faults, parts.counts, grayMs);
    this.points = new CrashPoints(parts.fate, profile.faults, this.place, parts.crashAt);
  }

  /** The engine for clients, while the member serves. */
  get engine(): Engine | undefined {
    return this.process?.isServing === true ? this.process.engine : undefined;
  }

  get number(): number {
    return this.parts.identity.number;
  }

  get id(): bigint {
    return this.parts.identity.id;
  }

  /** True when the cluster has this member and can rely on it. */
  get isMember(): boolean {
    return this.gone === undefined && this.parts.log.configuration.has(this.id);
  }

  /** True when the member knows the cluster: it is a founder, or has received a snapshot. */
  get knowsCluster(): boolean {
    return this.parts.isFounder || this.log.applied > foundingIndex;
  }

  get isVoter(): boolean {
    return this.isMember && this.parts.log.configuration.voters.has(this.id);
  }

  /** True when a process runs. It may be stopped, or may not serve yet. */
  get isUp(): boolean {
    return this.process !== undefined;
  }

  /** Runs an event from outside in the running process: now, or when the process continues. */
  enter(run: () => void): void {
    this.process?.gate.pass(run);
  }

  /** Stops the process (SIGSTOP). */
  stop(): void {
    this.process?.gate.stop();
  }

  /** Continues the process (SIGCONT). */
  resume(): void {
    if (this.process?.gate.isStopped !== true) return;
    this.parts.schedule.note(`${this.prefix}process ${this.processes} goes on`);
    this.process.gate.resume();
  }

  /** Identifies the proposals of the running process. */
  get boot(): bigint {
    return this.process?.boot ?? 0n;
  }

  get generation(): number {
    return this.processes;
  }

  start(): void {
    if (this.gone !== undefined || this.process !== undefined) return;
    const { parts } = this;
    const { schedule, fate } = parts;
    const number = this.place + ++this.processes;
    schedule.note(`${this.prefix}process ${this.processes} starts`);
    this.wasLimited = Number.isFinite(this.capacityBytes);
    const gate = new Gate(schedule);
    const clock = new SimulatedClock(
      schedule,
      gate,
      parts.clock,
      () => this.wallOffsetMs,
      () => this.stall(),
    );
    const disk = new SimulatedDisk({
      schedule: (effect, callback) =>
        this.faults.whenResponsive(() => this.scheduleEffect(number, effect, () => gate.pass(callback))),
      random: fate.draw('disk', number),
      now: () => schedule.now,
      model: this.files,
      capacityBytes: this.capacityBytes,
    });
    const process: Process = {
      number,
      disk,
      clock,
      gate,
      transport: this.transport(number, gate, disk),
      boot: 0n,
      engine: undefined,
      isServing: false,
    };
    this.process = process;
    disk.onEffect = () => this.beforeEffect(process);
    disk.faultOf = (effect) => {
      if (effect.path.startsWith(spoolDirectory) || effect.path.startsWith(promotionDirectory))
        return undefined;
      const fault = this.faults.faultOf(effect, number);
      // A failed write there is not fatal: the snapshot that is copied for another member is dropped.
      if (fault?.kind === 'error' && !effect.path.includes('/spool/')) {
        this.faults.isFatal = true;
        this.mustStop(process);
      }
      return fault;
    };
    this.faults.isFatal = false;
    const options = engineOptions(
      parts.profile,
      parts.identity,
      parts.isFounder ? parts.identities.founders : [],
    );
    const transport: PeerTransport = process.transport ?? new NoPeers();
    const { forcesNewCluster } = this;
    createEngine({ ...options, forcesNewCluster }, this.platform(process), transport).then(
      (engine) => this.opened(process, engine),
      (error: unknown) => this.refusedToStart(process, error),
    );
  }

  /** Ends the process. With `power` the whole machine fails, and what was not synced may be lost. */
  crash(kind: 'power' | 'kill' | 'stop'): void {
    const { process, parts } = this;
    if (process === undefined) return;
    const { fate, schedule, planted } = parts;
    this.process = undefined;
    schedule.note(`${this.prefix}process ${this.processes} ends: ${kind}`);
    process.gate.halt();
    process.disk.crash();
    const draw = fate.draw('crash', process.number);
    const style = draw.pick(['nothing', 'everything', 'mixed', 'mixed'] as const);
    const survives = (options: number): number => {
      if (style === 'nothing') return 0;
      return style === 'everything' ? options - 1 : draw.below(options);
    };
    const { model } = process.disk;
    // The dead process no longer changes its files.
    this.files = kind === 'power' ? model.crash(survives, style === 'mixed' ? draw : undefined) : model;
    planted?.media?.(this.files);
    if (kind === 'power') parts.counts.powerCuts++;
    else if (kind === 'kill') parts.counts.kills++;
    this.points.crashed();
    if (process.transport !== undefined) parts.network?.detach(process.transport, kind !== 'power');
    this.onDown?.();
    schedule.after(
      draw.between(5, parts.profile.downMs),
      `${this.prefix}process ${this.processes} is started again`,
      () => this.start(),
    );
  }

  /**
   * The machine and its disk are lost. An operator must add a replacement as a new member, so this member
   * never starts again.
   */
  wipe(): void {
    this.gone = 'wiped';
    this.crash('power');
    this.files = new DiskModel();
  }

  /** An operator ends the process of a removed member that was not told of its removal. */
  retire(): void {
    this.gone = 'removed';
    this.crash('stop');
  }

  switchOff(): void {
    this.gone ??= 'off';
    this.crash('power');
  }

  switchOn(): void {
    this.gone = undefined;
    this.start();
  }

  /** Starts the member with `--force-new-cluster`, until a start has succeeded. */
  recover(): void {
    this.forcesNewCluster = true;
    this.switchOn();
  }

  /** A snapshot of the running member's disk. */
  snapshotDisk(): DiskSnapshot {
    return { files: this.process!.disk.model.clone(), store: this.store.snapshot() };
  }

  /** The machine restarts with the disk of an earlier time. */
  restoreDisk({ files, store }: DiskSnapshot): void {
    this.crash('power');
    this.files = files;
    this.store.restore(store);
  }

  /** Ends the process in order. */
  async close(): Promise<void> {
    const { process } = this;
    if (process?.engine === undefined) return;
    this.parts.schedule.note(`${this.prefix}process ${this.processes} is closed`);
    process.isServing = false;
    this.onDown?.();
    await process.engine.close();
    process.gate.halt();
    process.disk.crash();
    this.files = process.disk.model;
    this.process = undefined;
  }

  /** There are no further faults from now on. */
  calmDown(): void {
    this.faults.isCalm = true;
    this.points.isCalm = true;
    this.setCapacity(Number.POSITIVE_INFINITY);
  }

  setCapacity(bytes: number): void {
    this.capacityBytes = bytes;
    if (Number.isFinite(bytes)) this.wasLimited = true;
    if (this.process !== undefined) this.process.disk.capacityBytes = bytes;
  }

  /** The bytes of all files. */
  get usedBytes(): number {
    return (this.process?.disk.model ?? this.files).usedBytes;
  }

  /** The beginning of a trace line that names the member. */
  private get prefix(): string {
    return this.parts.network === undefined ? '' : `${this.parts.identity.name} `;
  }

  private transport(process: number, gate: Gate, disk: SimulatedDisk): SimulatedTransport | undefined {
    const { network, identity, identities, schedule } = this.parts;
    if (network === undefined) return undefined;
    return new SimulatedTransport({
      schedule,
      network,
      gate,
      disk,
      process,
      member: identity.number,
      identities,
      // Other members are named only at the first start. Later the process knows them from its store, or
      // waits until they call.
      acquainted: this.processes === 1 ? this.acquaintances : [],
      onSnapshot: (index) => this.log.received(index),
      onArrival: (message) => this.parts.lifecycleCheck?.arrives(this, message),
    });
  }

  private get acquaintances(): bigint[] {
    const { log, identities } = this.parts;
    return identities.all.map(({ id }) => id).filter((id) => id !== this.id && log.configuration.has(id));
  }

  private stall(): number {
    const { fate, profile, counts } = this.parts;
    const { stallChance, stallMs } = profile.faults;
    this.stalls++;
    if (this.faults.isCalm || !fate.chance(stallChance, 'stall', this.place, this.stalls)) return 0;
    counts.stalls++;
    return fate.below(stallMs, 'stall time', this.place, this.stalls);
  }

  private scheduleEffect(process: number, effect: DiskEffect, callback: () => void): void {
    const { operation, path, offset, length } = effect;
    const name = path.slice(path.lastIndexOf('/') + 1);
    const place = offset === undefined ? '' : ` at ${offset}`;
    const size = length === undefined ? '' : ` of ${length}`;
    const latency = this.faults.latencyOf(process, effect.number);
    this.parts.schedule.after(latency, `${this.prefix}disk: ${operation} ${name}${place}${size}`, callback);
  }

  private beforeEffect(process: Process): void {
    if (!this.points.isDue() || process !== this.process) return;
    this.crash(this.points.cutsPower ? 'power' : 'kill');
  }

  private platform(process: Process): EnginePlatform {
    const { planted, fate } = this.parts;
    const { clock, disk } = process;
    return {
      clock: planted?.clock?.(clock) ?? clock,
      disk: planted?.disk?.(disk) ?? disk,
      random: watchBoot(
        fate.draw('engine', process.number),
        (boot) => (process.boot = boot),
        () => this.forcesNewCluster,
      ),
      logger: silentLogger,
      passwords: quickPasswords,
      meter: silentMeter,
      openBackend: (directory) => this.openStore(process, directory),
      lockDirectory: () => Promise.resolve({ release: () => Promise.resolve() }),
      onApplied: (entry, result) => {
        if (this.isExcluded) return;
        const store = process.engine?.snapshotSource.backend;
        this.check(() => {
          this.parts.lifecycleCheck?.applies(this, entry);
          if (store !== undefined) checkExpiryTerm(entry, this.parts.log, store);
          this.log.appliedEntry(entry, result);
        });
      },
    };
  }

  private async openStore(process: Process, directory: string): Promise<Backend> {
    const { clock, disk, gate, number } = process;
    const owner: StoreOwner = {
      number,
      pass: (run) => gate.pass(run),
      isCalm: () => this.faults.isCalm,
      failed: () => {
        this.faults.isFatal = true;
        this.mustStop(process);
      },
    };
    const snapshots = { disk, directory, logger: silentLogger };
    const backend = await this.store.open(owner, { clock, snapshots });
    if (!this.isExcluded) this.check(() => this.log.restarted(backend.applied.index));
    return backend;
  }

  /**
   * Checks S3: a member stops at once after a storage error and never continues. It still waits for
   * operations under way on a slow disk.
   */
  private mustStop(process: Process): void {
    this.parts.schedule.after(2_000 + 4 * this.faults.slowestMs, 'the process must have stopped', () => {
      if (process !== this.process) return;
      if (process.gate.isStopped) return this.mustStop(process);
      this.parts.schedule.fail(new Violation('S3', 'the member goes on although its storage failed'));
    });
  }

  private opened(process: Process, engine: Engine): void {
    if (process !== this.process) return;
    process.engine = engine;
    this.forcesNewCluster = false;
    this.check(() => this.parts.lifecycleCheck?.opened(this));
    this.parts.schedule.note(`${this.prefix}process ${this.processes} has opened its storage`);
    void engine.failed.then((error) => this.failed(process, error));
    // In a cluster, clients connect as soon as the port is open, even without a leader.
    if (this.parts.network === undefined) void engine.ready.then(() => this.ready(process));
    else if (!this.isExcluded) this.ready(process);
  }

  private ready(process: Process): void {
    if (process !== this.process) return;
    process.isServing = true;
    this.parts.schedule.note(`${this.prefix}process ${this.processes} serves`);
    if (this.parts.network === undefined) this.check(() => this.log.checkComplete());
    this.onServing?.();
  }

  /** A process may give up only when its storage failed. */
  private failed(process: Process, error: Error): void {
    if (process !== this.process) return;
    this.parts.schedule.note(`${this.prefix}process ${this.processes} gives up: ${error.message}`);
    if (error.name === 'MemberRemovedError') this.leaves(error);
    else if (this.isQuarantine(error)) this.checkQuarantine(error);
    else if (!this.faults.isFatal) {
      this.parts.schedule.fail(gaveUp('gave up although its storage works', error));
    }
    this.crash('stop');
  }

  /** Checks R13: only a removed member ends by itself. */
  private leaves(error: Error): void {
    const { log, schedule, identity, lifecycleCheck } = this.parts;
    this.gone = 'removed';
    if (this.isExcluded) this.check(() => lifecycleCheck?.excludedMemberExits(this, error));
    if (log.configuration.removed.has(this.id)) return;
    schedule.fail(new Violation('R13', `${identity.name} was not removed, but goes`));
  }

  /** Other worlds have no old disks, so there a quarantine fails like any other exit. */
  private isQuarantine(error: unknown): error is QuarantineError {
    return (
      this.parts.lifecycleCheck !== undefined && error instanceof Error && error.name === 'QuarantineError'
    );
  }

  private checkQuarantine(error: Error): void {
    this.check(() =>
      this.parts.lifecycleCheck?.quarantined(this, error, this.faults.isFatal || this.wasLimited),
    );
  }

  private refusedToStart(process: Process, error: unknown): void {
    if (process !== this.process) return;
    const reason = error instanceof Error ? error.message : String(error);
    this.parts.schedule.note(`${this.prefix}process ${this.processes} does not start: ${reason}`);
    if (this.isQuarantine(error)) {
      this.checkQuarantine(error);
      this.gone = 'quarantined';
    } else if (!this.makesRoom(error) && !this.faults.isFatal) {
      this.parts.schedule.fail(gaveUp('does not start again', error));
    }
    this.crash('stop');
  }

  /**
   * True when the process did not start because its disk was full, as the log needs room to open. There is
   * room from now on.
   */
  private makesRoom(error: unknown): boolean {
    const isFull = this.wasLimited && isNoSpace(error);
    if (isFull) this.setCapacity(Number.POSITIVE_INFINITY);
    return isFull;
  }

  private check(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.parts.schedule.fail(error);
    }
  }
}
