import { type etcdserverpb as pb } from '@conclave/protocol';
import { asConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError } from '../../base/errors.js';
import { type OpenWatch, type StreamObserver } from '../../base/kv-store.js';
import { type ClusterConnection } from './connection.js';
import { type Link } from './link.js';
import { isBehind } from './store-identity.js';

type WatchObserver = StreamObserver<pb.WatchResponse>;

/**
 * Checks a member that reports an older revision than the client has seen. Either the member lags, or the store went
 * back in time. Only a linearizable read can distinguish the two, and `StoreIdentity` decides from its response.
 */
export class RevisionCheck {
  private reading: Promise<unknown> | undefined;

  constructor(
    private readonly connection: ClusterConnection,
    /** Makes a linearizable read that needs no permission. */
    private readonly read: () => Promise<unknown>,
  ) {}

  /** Checks a new link at once, because the store's revision may soon pass the old one. Never rejects. */
  async link(link: Link): Promise<void> {
    const { identity, dialer } = this.connection;
    // A read would make the client leave a member without a leader. Every later call is checked anyway.
    if (isBehind(link.header, identity.mark()) && (await dialer.hasLeader(link)))
      await this.confirm().catch(() => undefined);
  }

  /** Opens a watch. If its member is behind, the responses wait until the check has passed. */
  watch(observer: WatchObserver, open: (observer: WatchObserver) => OpenWatch): OpenWatch {
    const mark = this.connection.identity.mark();
    let waiting: pb.WatchResponse[] | undefined;
    let isOver = false;
    const cancel = (): void => {
      isOver = true;
      watch.cancel();
    };
    const fail = (error: ConclaveError): void => {
      if (isOver) return;
      cancel();
      observer.error(error);
    };
    const release = (): void => {
      for (const response of waiting ?? []) if (!isOver) observer.next(response);
      waiting = undefined;
    };
    const watch = open({
      next: (response) => {
        if (response.created && isBehind(response.header, mark)) {
          waiting = [];
          this.confirm().then(release, (error: unknown) => fail(asConclaveError(error)));
        }
        if (waiting === undefined) observer.next(response);
        else waiting.push(response);
      },
      error: fail,
    });
    return { cancel };
  }

  /** All watches reopen at about the same time, so they share one read. */
  private confirm(): Promise<unknown> {
    this.reading ??= this.read().finally(() => (this.reading = undefined));
    return this.reading;
  }
}
