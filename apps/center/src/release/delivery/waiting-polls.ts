import { CenterError } from '@conclave/center-api';
import { namespacePrefix, parseKey } from '@conclave/config-model';
import { Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { type Subscription } from 'rxjs';
import { LiveRows } from '../../platform/store/live-rows.js';

/** The namespaces that a response was built from, and {@link WaitingPolls.changes} before they were read. */
export interface Watched {
  readonly prefixes: readonly string[];
  readonly changes: number;
}

/** A long poll that counts towards the limits until it is closed. */
export interface Poll {
  /** Resolves after a change of the namespaces, or after `wake`. @throws CenterError (rejects) at shutdown. */
  changed(watched: Watched): Promise<void>;
  wake(): void;
  close(): void;
}

/** Wakes long polls from the center's one watch on all releases. A waiting poll costs the store nothing. */
@Injectable()
export class WaitingPolls implements OnModuleInit, OnModuleDestroy {
  /** One user cannot occupy every place. */
  readonly limits = { total: 10_000, perUser: 5_000 };
  /** Counts the watch's batches. Revisions would not do, because a restore of the store lowers them. */
  changes = 0;
  private readonly lastChanges = new Map<string, number>();
  private readonly byPrefix = new Map<string, Set<Poll>>();
  private readonly byUser = new Map<string | undefined, number>();
  private readonly polls = new Set<Poll>();
  private subscription: Subscription | undefined;
  private isStopped = false;

  constructor(private readonly rows: LiveRows) {}

  get size(): number {
    return this.polls.size;
  }

  onModuleInit(): void {
    this.subscription = this.rows.changedKeys$('config').subscribe((keys) => this.notify(keys));
  }

  onModuleDestroy(): void {
    this.isStopped = true;
    this.subscription?.unsubscribe();
    for (const poll of this.polls) poll.wake();
  }

  /** @throws CenterError `unavailable` when too many polls are waiting. */
  open(user: string | undefined): Poll {
    this.checkLimits(user);
    let wake = (): void => undefined;
    const poll: Poll = {
      changed: async ({ prefixes, changes }) => {
        if (!this.isStopped && !prefixes.some((prefix) => (this.lastChanges.get(prefix) ?? 0) > changes)) {
          for (const prefix of prefixes)
            this.byPrefix.set(prefix, (this.byPrefix.get(prefix) ?? new Set<Poll>()).add(poll));
          await new Promise<void>((resolve) => (wake = resolve));
          for (const prefix of prefixes) this.forget(prefix, poll);
        }
        if (this.isStopped) throw unavailable('the config center is shutting down; retry shortly');
      },
      wake: () => wake(),
      close: () => {
        if (this.polls.delete(poll)) this.count(user, -1);
      },
    };
    this.polls.add(poll);
    this.count(user, 1);
    return poll;
  }

  private checkLimits(user: string | undefined): void {
    const { total, perUser } = this.limits;
    const remedy = 'retry later, use another member, or poll without wait';
    if (user !== undefined && (this.byUser.get(user) ?? 0) >= perUser)
      throw unavailable(`${user} has reached the limit of ${perUser} waiting requests; ${remedy}`);
    if (this.polls.size >= total)
      throw unavailable(`this config center has reached its limit of ${total} waiting requests; ${remedy}`);
  }

  private count(user: string | undefined, step: number): void {
    const count = (this.byUser.get(user) ?? 0) + step;
    if (count === 0) this.byUser.delete(user);
    else this.byUser.set(user, count);
  }

  private forget(prefix: string, poll: Poll): void {
    const polls = this.byPrefix.get(prefix);
    if (polls?.delete(poll) === true && polls.size === 0) this.byPrefix.delete(prefix);
  }

  private notify(keys: ReadonlySet<string>): void {
    this.changes += 1;
    for (const key of keys) {
      const parsed = parseKey(key);
      if (parsed?.kind !== 'current' && parsed?.kind !== 'gray') continue;
      const prefix = namespacePrefix(parsed.id);
      this.lastChanges.set(prefix, this.changes);
      for (const poll of this.byPrefix.get(prefix) ?? []) poll.wake();
    }
  }
}

function unavailable(message: string): CenterError {
  return new CenterError({ code: 'unavailable', message });
}
