import { decodeInstance, type InstanceRow, instancesPrefix, parseKey } from '@conclave/config-model';
import { hostname } from 'node:os';
import { type ConclaveClient } from '../../libs/client/src/client.js';

const prefix = instancesPrefix('dev', 'shop');

/** What the config center sees: the current rows, and how each process has ended. */
export class RowLog {
  private readonly rows = new Map<string, InstanceRow>();
  private ends: string[] = [];
  private readonly builds = new Map<string, string>();
  private readonly epochMs: number;

  constructor(observer: ConclaveClient, epochMs: number) {
    this.epochMs = epochMs;
    observer.watch.events(prefix, { prefix: true }).subscribe(({ changes }) => {
      for (const change of changes) {
        if (parseKey(change.key)?.kind !== 'instance') continue;
        const row =
          change.type === 'put' ? decodeInstance(new TextDecoder().decode(change.value)) : undefined;
        this.change(decodeURIComponent(change.key.slice(prefix.length)), row);
      }
    });
  }

  /** The ends since the last call, and the current rows. */
  take(): readonly string[] {
    const rows = [...this.rows].map(([name, row]) => `row ${shown(name)} ${this.described(row)}`);
    const { ends } = this;
    this.ends = [];
    return [...ends.sort(), ...rows.sort()];
  }

  private change(name: string, row: InstanceRow | undefined): void {
    const before = this.rows.get(name);
    if (row !== undefined) return void this.rows.set(name, row);
    this.rows.delete(name);
    if (before !== undefined) this.ends.push(`end ${shown(name)} ${this.startOf(before)} ${endOf(before)}`);
  }

  private startOf({ startedAt = 0 }: InstanceRow): string {
    return `@${startedAt - this.epochMs}`;
  }

  private described(row: InstanceRow): string {
    const { namespaces, labels, capabilities = [], coordination, build = '', health } = row;
    return [
      this.startOf(row),
      build
        .split('+')
        .map((each) => this.nameOf(each))
        .sort()
        .join('+'),
      ...Object.entries(labels).map((label) => label.join('=')),
      ...(['starting', 'stopping', 'finished', 'crashed', 'sharedId'] as const).filter((flag) => row[flag]),
      ...capabilities.filter((each) => ['preflight', 'preload'].includes(each)).sort(),
      ...(health === undefined ? [] : [health.state]),
      ...(coordination === undefined ? [] : [`leases:${coordination.leases.length}`]),
      ...[...namespaces]
        .map(([name, { state, release, outcome, awaitsRestart }]) =>
          [name, state, release, outcome?.state, outcome?.cause, awaitsRestart].filter(Boolean).join(':'),
        )
        .sort(),
    ].join(' ');
  }

  /** A build is a hash that changes with the SDK's version. */
  private nameOf(build: string): string {
    return this.builds.getOrInsert(build, `build${this.builds.size + 1}`);
  }
}

function endOf({ crashed, finished, stopping }: InstanceRow): string {
  if (crashed) return 'crashed';
  if (finished) return 'finished';
  return stopping ? 'stopped' : 'missing';
}

function shown(name: string): string {
  return name.replace(`${hostname()}-${process.pid}`, 'host').replace(/\.[\da-f]+$/, '.alias');
}
