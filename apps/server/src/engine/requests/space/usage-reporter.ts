import { type MemberComponents } from '../member-components.js';
import { type AppAccount, type Rejection } from './app-accounts.js';
import { GrowthRate } from './growth-rate.js';
import { nameOf } from './key-owners.js';
import { type StoreUsage } from './store-usage.js';

/** Names are encoded as in keys. Connections, watches and rejections are those of this member. */
export interface AppReport {
  readonly env: string;
  readonly app: string;
  readonly bytes: number;
  readonly writesPerSecond: number;
  readonly bytesPerSecond: number;
  readonly connections: number;
  readonly watches: number;
  readonly isLimited: boolean;
}

export interface PrefixReport {
  readonly prefix: string;
  readonly bytes: number;
  readonly isLimited: boolean;
}

export interface UsageReport {
  readonly apps: readonly AppReport[];
  /** The bytes whose writer this member does not know. */
  readonly prefixes: readonly PrefixReport[];
  readonly isComplete: boolean;
  readonly compactsEarly: boolean;
  readonly hasRetention: boolean;
  readonly growthBytesPerSecond?: number;
}

const sampleEveryMs = 10_000;
const prefixesMax = 10;
const limitedForMs = 60_000;
const compactsEarlyForMs = 10 * 60_000;

// Fractions of the quota, below which a report ends early. They leave a margin, so that it does not flap under load.
const limitedFrom = 0.85;
const compactsEarlyFrom = 0.65;

/** Measures rates, and reports the usage for the Cluster page. App names are private, so there are no metrics. */
export class UsageReporter {
  private readonly growth = new GrowthRate();
  private sampledAt: number;

  constructor(
    private readonly parts: MemberComponents,
    private readonly usage: StoreUsage,
    private readonly hasRetention: boolean,
  ) {
    this.sampledAt = parts.clock.now();
  }

  tick(now: number): void {
    if (now - this.sampledAt < sampleEveryMs) return;
    const seconds = (now - this.sampledAt) / 1_000;
    this.sampledAt = now;
    this.growth.sample(now, this.parts.backend.spaceInUse);
    for (const account of this.usage.accounts) {
      account.writesPerSecond = Math.round((10 * account.recentWrites) / seconds) / 10;
      account.bytesPerSecond = Math.round(account.recentBytes / seconds);
      account.recentWrites = account.recentBytes = 0;
    }
  }

  report(compactedEarlyAt: number): UsageReport {
    const now = this.parts.clock.now();
    const growthBytesPerSecond = this.growth.bytesPerSecond(now, this.parts.backend.spaceInUse);
    return {
      apps: this.apps(now).filter(
        (each) => each.isLimited || each.bytes + each.connections + each.watches > 0,
      ),
      prefixes: [...this.usage.owners.prefixes]
        .sort((a, b) => b.bytes - a.bytes)
        .slice(0, prefixesMax)
        .map((each) => ({
          prefix: nameOf(each),
          bytes: each.bytes,
          isLimited: this.isLimited(this.usage.prefixRejections.get(each.key), now),
        })),
      isComplete: this.usage.isComplete,
      compactsEarly: now - compactedEarlyAt < compactsEarlyForMs && this.reaches(compactsEarlyFrom),
      hasRetention: this.hasRetention,
      ...(growthBytesPerSecond === undefined ? {} : { growthBytesPerSecond }),
    };
  }

  private isLimited(last: Rejection | undefined, now: number): boolean {
    return last !== undefined && now - last.at < limitedForMs && this.reaches(limitedFrom, last.bytes);
  }

  private reaches(fraction: number, addedBytes = 0): boolean {
    const { backend, limits } = this.parts;
    return backend.spaceInUse + addedBytes >= fraction * limits.quotaBackendBytes;
  }

  private apps(now: number): AppReport[] {
    const { accounts } = this.usage;
    const connections = new Map<AppAccount, number>();
    const watches = new Map<AppAccount, number>();
    const add = (counts: Map<AppAccount, number>, user: string, count: number): void => {
      const account = accounts.ofUser(user);
      if (account !== undefined) counts.set(account, (counts.get(account) ?? 0) + count);
    };
    for (const client of this.parts.clients.all())
      for (const { login } of client.connections)
        if (this.parts.machine.auth.isCurrent(login.caller)) add(connections, login.caller.name, 1);
    for (const { context, size } of this.parts.watches) add(watches, context.caller?.name ?? '', size);
    return [...accounts].map((account) => ({
      env: account.env,
      app: account.app,
      bytes: account.bytes,
      writesPerSecond: account.writesPerSecond,
      bytesPerSecond: account.bytesPerSecond,
      connections: connections.get(account) ?? 0,
      watches: watches.get(account) ?? 0,
      isLimited: this.isLimited(account.rejection, now),
    }));
  }
}
