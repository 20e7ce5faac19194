import { Chance } from '../../compat/chance.js';
import { type MemberKind, type MemberProcess } from '../../members/member-process.js';
import { type History, type Operation } from '../history/operation.js';
import { delay, within } from '../traffic/within.js';
import { agree } from './agreement.js';
import { ClusterTraffic } from './cluster-traffic.js';
import { type Fault } from './fault.js';
import { type Surroundings } from './machine.js';
import { TestedCluster } from './tested-cluster.js';

export interface ClusterCampaignOptions {
  readonly kind: MemberKind;
  readonly seed: number;
  readonly size: 3 | 5;
  /** The faults in their order, one for each round. */
  readonly faults: readonly Fault[];
  /** By default there are link proxies between the members, and they use the disk of the machine. */
  readonly surroundings?: Surroundings;
  /** The longest time that a fault lasts in milliseconds, without the time for causing it. */
  readonly holdMsMax: number;
}

/** The result of one round. */
export interface RoundReport {
  /** The name of the fault. It includes the kind of network unless that is link proxies. */
  readonly fault: string;
  readonly violations: number;
  /** The time from healing until every member accepted a write and a linearizable read, in milliseconds. */
  readonly servedMs: number;
  readonly acknowledged: number;
  readonly unknown: number;
}

export interface CampaignReport {
  readonly rounds: readonly RoundReport[];
  readonly violations: readonly string[];
  readonly compactions: number;
  /** The output of the members in rounds after which they needed long to serve again. */
  readonly slow: readonly string[];
  readonly history: History;
}

/**
 * The time after which a round counts as slow. When all members start at once on two cores, that takes two to
 * three seconds.
 */
const slowMs = Number(process.env['CONCLAVE_SLOW_MS'] ?? 8_000);

/** Counts failed calls by reason, to tell a cluster that rejects calls from clients that have made few. */
function failuresOf(operations: readonly Operation[]): string[] {
  const counts = new Map<string, number>();
  for (const { outcome } of operations)
    if (outcome.kind !== 'done') counts.set(outcome.reason, (counts.get(outcome.reason) ?? 0) + 1);
  return [...counts].map(([reason, count]) => `${count} of ${operations.length} calls: ${reason}`);
}

/**
 * Runs round after round: traffic, a fault, healing, and a check of the whole history so far. Ends with the
 * first violation.
 */
export class ClusterCampaign {
  private readonly chance: Chance;
  private readonly rounds: RoundReport[] = [];
  private readonly slow: string[] = [];
  private cluster!: TestedCluster;
  private traffic!: ClusterTraffic;

  constructor(private readonly options: ClusterCampaignOptions) {
    this.chance = new Chance(options.seed);
  }

  async run(): Promise<CampaignReport> {
    const { kind, size, seed, faults, surroundings } = this.options;
    const starting = TestedCluster.start(kind, size, surroundings);
    this.cluster = await within(starting, 'the first start of the cluster', 60_000);
    this.traffic = new ClusterTraffic(seed, () => this.cluster.members);
    let violations: string[] = [];
    try {
      for (const [place, fault] of faults.entries()) {
        violations = await this.round(`round ${place + 1} (${fault.name})`, fault);
        if (violations.length > 0) break;
      }
      if (violations.length === 0) violations = this.traffic.hearWitness();
      const { compactions } = this.traffic;
      const { rounds, slow } = this;
      return { rounds, violations, compactions, slow, history: this.traffic.history() };
    } finally {
      await this.cluster.remove();
      await this.traffic.stop().catch(() => undefined);
    }
  }

  /** Runs one round. Returns the violations found. Taking too long is one, too. */
  private async round(name: string, fault: Fault): Promise<string[]> {
    const { recorder } = this.traffic;
    const before = recorder.operations.length;
    let servedMs = Infinity;
    let violations: string[];
    let words: string[] = [];
    try {
      await this.underFault(fault);
      servedMs = await this.untilServing();
      if (servedMs > slowMs) this.slow.push(`${name}: ${servedMs} ms`, ...this.lastWords());
      await this.quiesce(name);
      violations = [...this.cluster.unexpectedEnds, ...this.traffic.judge()].map(
        (text) => `${name}: ${text}`,
      );
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      violations = [...this.cluster.unexpectedEnds, `${name}: ${text}`];
      words = [...failuresOf(recorder.operations.slice(before)), ...this.lastWords()];
    }
    const operations = recorder.operations.slice(before);
    const count = (kind: string): number => operations.filter(({ outcome }) => outcome.kind === kind).length;
    const { network } = this.cluster;
    this.rounds.push({
      fault: network.kind === 'links' ? fault.name : `${fault.name} (${network.kind})`,
      violations: violations.length,
      servedMs,
      acknowledged: count('done'),
      unknown: count('unknown'),
    });
    return [...violations, ...words];
  }

  private async underFault(fault: Fault): Promise<void> {
    const { cluster, traffic, chance } = this;
    traffic.go();
    await traffic.progress(30, 'writes before a fault');
    const compaction = chance.chance(0.3) ? traffic.compact(this.pick(), chance.below(10)) : undefined;
    await fault.strike({ cluster, traffic, chance });
    if (fault.keepsMajority) await traffic.progress(20, 'writes while a majority is connected');
    await delay(chance.below(this.options.holdMsMax));
    await compaction;
  }

  /** Heals the cluster, and waits until every member accepts a write and reads it. */
  private async untilServing(): Promise<number> {
    const { cluster, traffic } = this;
    const startedMs = performance.now();
    await cluster.heal();
    const all = Promise.all(cluster.members.map((member) => traffic.writeThrough(member)));
    await within(all, 'a write through every member after healing');
    return performance.now() - startedMs;
  }

  /** Ends the traffic, lets all members and watchers catch up, and reads everything. */
  private async quiesce(name: string): Promise<void> {
    const { cluster, traffic, chance } = this;
    await traffic.stop();
    await traffic.drainWatchers(await within(traffic.writeThrough(this.pick()), 'a last write'));
    if (chance.chance(0.3)) await traffic.compact(this.pick(), chance.below(10));
    const { snapshots, violations } = await agree(cluster.members, name);
    traffic.inspection.snapshots.push(...snapshots);
    traffic.violations.push(...violations);
    await traffic.inspect(this.pick(), chance.next());
  }

  private pick(): MemberProcess {
    return this.chance.pick(this.cluster.members);
  }

  /** The last output of the members, for the analysis of a violation. */
  private lastWords(): string[] {
    return this.cluster.members.map(({ name, output }) => `${name} printed: ${output.slice(-3_000)}`);
  }
}
