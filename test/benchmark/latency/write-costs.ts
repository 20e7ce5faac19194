import { coreTicks, cpuTimeOf } from '../cpu-time.js';
import { table, thousands } from '../report.js';
import { median } from '../rounds.js';
import { type PutTarget } from './put-loads.js';

/** The profile of one round. Times are CPU microseconds per committed write. */
interface WriteCost {
  readonly member: number;
  readonly otherMember: number;
  readonly client: number;
  /** The fraction of the members' time that is spent in the kernel. */
  readonly kernel: number;
  /** The fraction of the cores' time in which they were idle or waited for the disk. */
  readonly idle: number;
}

/** Records which processes spend the CPU time of each load. */
export class WriteCosts {
  private readonly rounds = new Map<string, WriteCost[]>();

  /** Runs one round of a load, and returns its figure. */
  async record(name: string, target: PutTarget, load: () => Promise<number>): Promise<number> {
    const before = await countersOf(target);
    const figure = await load();
    const after = await countersOf(target);
    const added = (counter: Counter): number => after[counter] - before[counter];
    const cost = {
      member: added('member') / added('writes'),
      otherMember: added('otherMembers') / (target.pids.length - 1) / added('writes'),
      client: added('client') / added('writes'),
      kernel: added('kernel') / (added('member') + added('otherMembers')),
      idle: added('idleTicks') / added('allTicks'),
    };
    this.rounds.set(name, [...(this.rounds.get(name) ?? []), cost]);
    return figure;
  }

  /** Removes the rounds of a row that has failed. */
  discard(title: string): void {
    for (const name of this.rounds.keys()) if (name.startsWith(`${title}:`)) this.rounds.delete(name);
  }

  /** Medians of the rounds. */
  table(): string {
    const head = [
      'CPU µs per write',
      'Receiving member',
      'Each other member',
      'Client',
      'Kernel',
      'Idle cores',
    ];
    const rows = [...this.rounds].map(([name, costs]) => {
      const medianOf = (part: keyof WriteCost): number => median(costs.map((cost) => cost[part]));
      const times = (['member', 'otherMember', 'client'] as const).map(medianOf);
      const fractions = (['kernel', 'idle'] as const).map(medianOf);
      return [
        name,
        ...times.map((time) => (Number.isNaN(time) ? '' : thousands(time))),
        ...fractions.map((part) => (Number.isNaN(part) ? '' : `${(part * 100).toFixed(0)}%`)),
      ];
    });
    return rows.length === 0 ? '' : `${table(head, rows)}\n\n`;
  }
}

type Counter = 'writes' | 'member' | 'otherMembers' | 'kernel' | 'client' | 'idleTicks' | 'allTicks';

async function countersOf(target: PutTarget): Promise<Record<Counter, number>> {
  const { pids } = target;
  const [member, others] = [cpuTimeOf(pids.slice(0, 1)), cpuTimeOf(pids.slice(1))];
  return {
    writes: Number((await target.header()).revision),
    member: member.total,
    otherMembers: others.total,
    kernel: member.kernel + others.kernel,
    client: cpuTimeOf([process.pid]).total,
    ...coreTicks(),
  };
}
