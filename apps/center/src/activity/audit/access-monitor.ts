import { compare, op } from '@conclave/client';
import { type Actor } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { EMPTY, map, merge, type Observable, startWith, switchMap, take, takeWhile, tap } from 'rxjs';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { CenterClock, Member, StoreClient } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';
import { isRejection, isUnknownMethod } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import {
  type AuthState,
  authStateKey,
  encodeAuthState,
  type ExpectedAuthState,
  readAuthState,
} from './auth-state.js';
import { hasUncountedChange } from './uncounted-changes.js';

const intervalMs = 5_000;
/** The time that another center has to count its change. */
const graceMs = 4_000;
/** The auth revision of a store that never had a user or a role. */
const firstAuthRevision = 1n;

const unknownActor: Actor = { kind: 'program', name: 'unknown', verified: false };
const comment =
  'The author is unknown, because no config center made this change. See the log of the member that received it.';

type Finding = 'authentication-disabled' | 'access-changed';

/**
 * Audits the changes of access that bypass the centers. Every center adds the number of its own changes to the expected
 * auth revision, which is a row in the store. If the store's auth revision stays ahead of that, another client has
 * made a change. Each commit compares the row, so only one center reports it.
 */
@Injectable()
export class AccessMonitor implements OnModuleInit {
  /** This center's changes that the row lacks. */
  private uncounted = 0n;
  /** The last state in which nothing was unexplained. It replaces the row until that exists. */
  private explained: ExpectedAuthState | undefined;
  /** The first state that was ahead of the expected one, and the time of that check. */
  private suspected: ExpectedAuthState | undefined;
  private isReadable = true;

  constructor(
    private readonly client: StoreClient,
    private readonly member: Member,
    private readonly users: StoreUsers,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    this.jobs.add({
      name: 'access-changes',
      trigger: () =>
        this.client.cluster.endpoints$.pipe(
          take(1),
          // A store in memory has no members, and no users.
          switchMap((endpoints) => (endpoints.length === 0 ? EMPTY : this.checks$())),
        ),
      run: () => this.writer.retry('the auth revision', () => this.check()).then(() => undefined),
    });
  }

  private checks$(): Observable<readonly void[]> {
    const changed$ = this.users.changed$.pipe(tap(() => (this.uncounted += 1n)));
    return merge(changed$, every(this.clock, intervalMs)).pipe(
      startWith(undefined),
      takeWhile(() => this.isReadable),
      map(() => [undefined]),
    );
  }

  /** @returns undefined (resolves) when another center has changed the row in the meantime. */
  private async check(): Promise<true | undefined> {
    // The store's state is read last, so that it includes every change that the count and the row include.
    const own = this.uncounted;
    const { row, revision } = await readAuthState(this.client);
    const actual = await this.actualState();
    if (actual === undefined) return true;
    const now = { ...actual, at: this.clock.wall() };
    const before = row ?? this.explained ?? now;
    const { authRevision, finding } = await this.compare(
      { ...before, authRevision: before.authRevision + own },
      now,
    );
    const isStored = row?.authRevision === authRevision && row.isEnabled === now.isEnabled;
    if (!isStored && (row !== undefined || now.authRevision > firstAuthRevision)) {
      const written = await this.writer.commit(
        [compare.modRevision(authStateKey).equals(revision)],
        [
          op.put(authStateKey, encodeAuthState({ ...now, authRevision })),
          ...(finding === undefined ? [] : [audited(unknownActor, { action: finding, comment })]),
        ],
      );
      if (written === undefined) return undefined;
    }
    this.uncounted -= own;
    if (authRevision === now.authRevision) [this.explained, this.suspected] = [now, undefined];
    else if (authRevision >= (this.suspected?.authRevision ?? 0n)) this.suspected = now;
    return true;
  }

  /** Returns the auth revision to expect from now on, and what to audit. */
  private async compare(
    expected: ExpectedAuthState,
    now: ExpectedAuthState,
  ): Promise<{ readonly authRevision: bigint; readonly finding?: Finding }> {
    // No center disables authentication, so this needs no grace period.
    const isDisabled = expected.isEnabled && !now.isEnabled;
    const known = expected.authRevision + (isDisabled ? 1n : 0n);
    // The count is too high after a call that changed nothing, which must not hide a later change.
    const authRevision = known < now.authRevision ? known : now.authRevision;
    if (isDisabled) return { authRevision, finding: 'authentication-disabled' };
    const { suspected } = this;
    const isOverdue =
      suspected !== undefined &&
      authRevision < suspected.authRevision &&
      Math.abs(now.at - suspected.at) >= graceMs;
    if (!isOverdue || authRevision === now.authRevision) return { authRevision };
    const isExplained = await hasUncountedChange(this.client, this.explained?.at ?? expected.at);
    return { authRevision: now.authRevision, ...(!isExplained && { finding: 'access-changed' }) };
  }

  /** Undefined on etcd 3.4, and for a center without login whose own user may not read the state. */
  private async actualState(): Promise<AuthState | undefined> {
    try {
      const { enabled, authRevision } = await this.client.cluster.call('authStatus', {});
      return { isEnabled: enabled, authRevision };
    } catch (error) {
      const isDenied = !this.member.isPresent && isRejection(error, 'PermissionDenied');
      if (!isDenied && !isUnknownMethod(error)) throw error;
      this.isReadable = false;
      return undefined;
    }
  }
}
