import {
  BehaviorSubject,
  endWith,
  filter,
  firstValueFrom,
  type Observable,
  ReplaySubject,
  takeUntil,
} from 'rxjs';
import { abortable } from '../base/cancellation.js';
import { type ConnectionState } from '../base/connection-state.js';
import { ClosedError, UnavailableError } from '../base/errors.js';
import { type Clock, type Timer } from '../base/runtime.js';
import { type FakeStore, type PartitionDirection } from '../memory/fake-store.js';
import { type ClientNetwork } from '../remote/client-network.js';

/** The default `keepalive.time` plus `keepalive.timeout`. By then, a real client has closed a silent connection. */
const silenceLimitMs = 13_000;

/** The connection of all clients to a store in memory. */
export class FakeConnection {
  private readonly states: BehaviorSubject<ConnectionState>;
  /** Set from the start of a partition until it heals. */
  private silence: Timer | undefined;

  constructor(
    private readonly store: FakeStore,
    private readonly clock: Clock,
  ) {
    this.states = new BehaviorSubject(this.connected());
    store.replaced$.subscribe(() => {
      if (this.states.value.kind === 'connected') this.states.next(this.connected());
    });
  }

  partition(direction: PartitionDirection): void {
    this.store.partition(direction);
    this.silence ??= this.clock.setTimer(silenceLimitMs, () => this.suspend());
  }

  heal(): void {
    this.silence?.cancel();
    this.silence = undefined;
    this.store.heal();
    if (this.states.value.kind === 'suspended') this.states.next(this.connected());
  }

  /** The connection as one client sees it, until that client closes. */
  network(): ClientNetwork & { readonly closed$: Observable<void> } {
    const closed$ = new ReplaySubject<void>(1);
    const connection$ = this.states.pipe(takeUntil(closed$), endWith<ConnectionState>({ kind: 'closed' }));
    const settled$ = connection$.pipe(filter(({ kind }) => kind !== 'suspended'));
    return {
      connection$,
      closed$,
      ready: async (signal) => {
        const { kind } = await abortable(firstValueFrom(settled$), signal);
        if (kind === 'closed') throw new ClosedError();
      },
      close: () => closed$.next(),
    };
  }

  private suspend(): void {
    const lastError = new UnavailableError(`the store did not respond within ${silenceLimitMs} ms`);
    this.states.next({ kind: 'suspended', since: this.clock.wall(), lastError });
    this.store.cutStreams(lastError);
  }

  private connected(): ConnectionState {
    const { cluster_id: clusterId, revision, raft_term: raftTerm } = this.store.header();
    return { kind: 'connected', endpoint: 'memory', clusterId, revision, raftTerm };
  }
}
