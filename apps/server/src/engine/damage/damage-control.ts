import { ProtocolError } from '@conclave/protocol';
import { type StateMachine } from '../apply/state-machine.js';
import { type Backend, type SnapshotCopy } from '../backend/backend.js';
import { type MvccStore } from '../mvcc/mvcc-store.js';
import { type Disk } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { type Meter } from '../platform/meter.js';
import { type MemberId } from '../raft/message.js';
import { type DataCondition, type ReceivedSnapshot } from '../replica/peer-transport.js';
import { type DataChecks } from '../replica/replica-listener.js';
import { corruptSnapshot, SnapshotError } from '../snapshot/snapshot-error.js';
import { Findings, messageOf, summarize } from './findings.js';
import { PacedScan } from './paced-scan.js';
import { Repair } from './repair.js';
import { type ComparisonDependencies, RowComparison } from './row-comparison.js';

export interface DamageDependencies extends ComparisonDependencies {
  readonly backend: Backend;
  readonly machine: StateMachine;
  readonly store: MvccStore;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly meter: Meter;
  /** Returns the problems in the rows of a snapshot file. */
  readonly checkSnapshot: (path: string) => Promise<readonly string[]>;
}

export interface DamageOptions {
  readonly name: string;
  readonly scanIntervalMs?: number | undefined;
}

export interface CheckedCopy extends SnapshotCopy {
  /** Undefined if the copy is sound. */
  readonly damage?: string | undefined;
}

/** Writes can remove a damaged row, or change which keys it hides. */
const rescanMs = 30_000;
const peerTimeoutMs = 2_000;
const loggedKeysMax = 20;

/** Knows whether this member's data is damaged, and keeps damage out of snapshots. It stores nothing. */
export class DamageControl implements DataChecks {
  private readonly scan: PacedScan;
  private readonly comparison: RowComparison;
  private readonly repair: Repair;
  private findings = new Findings();
  private isScanned = false;
  private isActive = false;
  private logged: 'damaged' | 'passed' | undefined;
  private scans = 0;
  private detections = 0;

  constructor(
    private readonly parts: DamageDependencies,
    private readonly options: DamageOptions,
  ) {
    const { replica, transport, clock, store, meter } = parts;
    this.scan = new PacedScan(parts, (findings, isComplete) => this.scanned(findings, isComplete));
    this.comparison = new RowComparison(parts);
    this.repair = new Repair(replica, transport, clock);
    store.view.damage.onMet = (problem) => this.met([problem]);
    const isDamaged = (): number => Number(this.problem !== undefined);
    meter.observed('conclave_server_data_damaged', '1 while this member has damaged data.', isDamaged);
    meter.observedCounter('conclave_server_data_scans_total', 'Completed data scans.', () => this.scans);
    meter.observedCounter(
      'conclave_server_data_damage_total',
      'The times that this member has found its data damaged.',
      () => this.detections,
    );
  }

  /** Names the member, the file, the damage and the remedy. Undefined if no damage is known. */
  get explanation(): string | undefined {
    const { problem } = this;
    return problem && this.explain(problem);
  }

  get condition(): DataCondition | undefined {
    if (!this.isActive) return undefined;
    const state = this.problem !== undefined ? 'damaged' : this.isScanned ? 'passed' : 'scanning';
    return { state, digests: this.comparison.digests };
  }

  start(): void {
    this.isActive = this.options.scanIntervalMs !== undefined;
    if (this.isActive) this.scan.schedule();
  }

  stop(): void {
    this.isActive = false;
    this.scan.stop();
    this.comparison.reset();
  }

  tick(): void {
    if (!this.isActive) return;
    this.comparison.tick();
    this.logChange();
    // No read can be trusted if the users or the revision differ from the majority's.
    if (this.comparison.verdict === 'outvoted') this.parts.replica.beginRepair();
    else this.repair.tick(!this.findings.isEmpty);
  }

  marked(index: number): Iterator<void> | undefined {
    return this.isActive ? this.comparison.marked(index) : undefined;
  }

  replaced(): void {
    this.adopt(new Findings());
    this.isScanned = false;
    this.comparison.reset();
    if (this.isActive) this.scan.schedule();
  }

  /** Call this before the flush for a copy. An older copy could have a damaged row that a write has replaced since. */
  async compare(receiver?: MemberId): Promise<void> {
    if (!this.isActive) return;
    await this.comparison.refresh(receiver);
    if (!this.isActive) throw ProtocolError.of('Stopped');
  }

  /** Writes a snapshot and checks it. A damaged one is kept too. */
  async copyTo(path: string): Promise<CheckedCopy> {
    const { backend, checkSnapshot } = this.parts;
    if (!this.isActive) return backend.copyTo(path);
    const { difference } = this;
    const { installed } = backend;
    const copy = await backend.copyTo(path);
    const problems = await checkSnapshot(path).catch(async (error: unknown) => {
      await this.parts.disk.remove(path);
      throw error;
    });
    const isReplaced = backend.installed?.index !== installed?.index;
    if (problems.length > 0 && !isReplaced) this.met(problems);
    const problem = problems.length > 0 ? summarize(problems) : difference;
    return { ...copy, damage: problem && this.explain(problem) };
  }

  /** A damaged receiver gets a damaged snapshot, because it may have the same damage and no other way to catch up. */
  async copyFor(receiver: MemberId, path: string): Promise<SnapshotCopy> {
    const check = async (damage: string | undefined): Promise<void> => {
      if (damage === undefined) return;
      if (this.difference !== undefined || (await this.stateOf(receiver)) !== 'damaged')
        throw new SnapshotError('corrupt', path, damage);
    };
    await check(this.explanation);
    const copy = await this.copyTo(path);
    await check(copy.damage).catch(async (error: unknown) => {
      await this.parts.disk.remove(path);
      throw error;
    });
    return copy;
  }

  async admit({ from, path }: ReceivedSnapshot): Promise<void> {
    // Such a sender has checked its copy, and a digest covers the transfer.
    if (!this.isActive || (await this.stateOf(from)) === 'passed') return;
    const problems = await this.parts.checkSnapshot(path).catch((error: unknown) => [messageOf(error)]);
    const foreign = problems.filter((problem) => !this.findings.problems.has(problem));
    if (foreign.length > 0) throw corruptSnapshot(path, summarize(foreign));
  }

  private get problem(): string | undefined {
    return this.findings.isEmpty ? this.difference : summarize(this.findings.problems);
  }

  private get difference(): string | undefined {
    const { verdict } = this.comparison;
    if (verdict !== 'outvoted' && verdict !== 'disputed') return undefined;
    const others = verdict === 'outvoted' ? "the majority's" : "another member's, and no majority decides";
    return `its leases, users, members or counters differ from ${others}`;
  }

  private async stateOf(member: MemberId): Promise<DataCondition['state'] | undefined> {
    const peer = await this.parts.transport.requestCondition(member, peerTimeoutMs).catch(() => undefined);
    return peer?.data?.state;
  }

  /** An operation has met damage. A scan finds its extent. */
  private met(problems: readonly string[]): string {
    if (this.findings.isEmpty) {
      for (const problem of problems) this.findings.add(problem);
      if (this.isActive) this.scan.schedule();
      this.logChange();
    }
    return this.explain(summarize(problems));
  }

  /** Damage counts at once. What an earlier scan has found counts until this one is complete. */
  private scanned(findings: Findings, isComplete: boolean): void {
    const { logger, store } = this.parts;
    if (isComplete || (!findings.isEmpty && store.view.damage.extent === undefined)) this.adopt(findings);
    if (!isComplete) return;
    const intervalMs = this.options.scanIntervalMs ?? rescanMs;
    this.scan.schedule(findings.isEmpty ? intervalMs : Math.min(intervalMs, rescanMs));
    // The start has its own comparison.
    if (this.scans++ > 0) void this.comparison.refresh();
    this.isScanned = true;
    this.logChange();
    const keys = [...findings.misindexed, ...findings.unreadable].slice(0, loggedKeysMax);
    if (keys.length > 0) logger.warn('the data scan found damaged keys', { keys: JSON.stringify(keys) });
  }

  private adopt(findings: Findings): void {
    const { store } = this.parts;
    this.findings = findings;
    store.view.damage.extent = findings.isEmpty ? undefined : findings;
    if (!findings.isEmpty) store.hotKeys.clear();
  }

  private logChange(): void {
    const { explanation } = this;
    const isNewlyChecked = this.logged !== 'passed' && this.isScanned && this.comparison.hasPassed;
    if (explanation !== undefined && this.logged !== 'damaged') {
      this.logged = 'damaged';
      this.detections++;
      this.parts.logger.error(explanation);
    } else if (explanation === undefined && isNewlyChecked) {
      this.logged = 'passed';
      this.parts.logger.info(`member ${this.options.name} passed the data check`);
    }
  }

  private explain(problem: string): string {
    return (
      `member ${this.options.name} has damaged data in ${this.parts.backend.path} (${problem}). ` +
      'It repairs itself once a sound member leads. If there is none, overwrite or delete the keys that its log lists, ' +
      'and compact to the current revision. If the damage remains, restore a backup'
    );
  }
}
