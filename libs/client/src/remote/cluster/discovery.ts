import { filter, type Observable, type Subscription, take } from 'rxjs';
import { type ConnectionState } from '../../base/connection-state.js';
import { type Runtime, type Timer } from '../../base/runtime.js';
import { type DiscoveredMembers } from '../connection/endpoints.js';
import { type ClusterApi } from './cluster.js';

/**
 * The interval between two requests for the list varies by this fraction, so that clients do not ask in step.
 */
const spread = 0.2;

export interface DiscoveryOptions {
  readonly cluster: Pick<ClusterApi, 'members'>;
  readonly connection$: Observable<ConnectionState>;
  readonly runtime: Runtime;
  readonly everyMs: number;
  readonly found: (members: DiscoveredMembers) => void;
}

/**
 * Asks for the member list after the first connection, and again at intervals. When the request fails, the
 * last list stays in force. Learners are in the list, but calls are not sent to them.
 */
export class Discovery {
  private readonly subscription: Subscription;
  private readonly stopped = new AbortController();
  private timer: Timer | undefined;

  constructor(private readonly options: DiscoveryOptions) {
    const connected$ = options.connection$.pipe(filter((state) => state.kind === 'connected'));
    this.subscription = connected$.pipe(take(1)).subscribe(() => void this.ask());
  }

  stop(): void {
    this.stopped.abort();
    this.subscription.unsubscribe();
    this.timer?.cancel();
  }

  private async ask(): Promise<void> {
    const { cluster, found, runtime, everyMs } = this.options;
    const { signal } = this.stopped;
    const members = await cluster.members({ signal }).catch(() => undefined);
    if (signal.aborted) return;
    if (members !== undefined) {
      found({
        ids: new Set(members.filter((member) => !member.isLearner).map((member) => member.id)),
        urls: members.flatMap((member) => (member.isLearner ? [] : member.clientUrls)),
        allUrls: members.flatMap((member) => member.clientUrls),
      });
    }
    const factor = 1 - spread + 2 * spread * runtime.random();
    this.timer = runtime.clock.setTimer(everyMs * factor, () => void this.ask());
  }
}
