import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { ConfigRenderer, type RenderedConfig } from './config-renderer.js';
import { type ConfigRequest } from './config-request.js';
import { DeletedReads } from './deleted-reads.js';
import { KeyPermissions } from './key-permissions.js';
import { readableLayers } from './readable-layers.js';
import { ReleaseSnapshots, type Snapshot } from './release-snapshots.js';
import { WaitingPolls } from './waiting-polls.js';

export interface Delivery extends RenderedConfig {
  /** False when the caller already has this response. */
  readonly isModified: boolean;
}

/** The client of a long poll. */
export interface Connection {
  /** Authenticates the client again. */
  readonly refresh: () => Promise<Principal>;
  /** Calls the listener when the connection closes, or at once if it has closed. */
  readonly onClose: (listener: () => void) => void;
}

/**
 * Delivers the effective configuration to clients without the SDK. It writes no instance report, so rollouts and
 * preflight checks do not count these clients. Polls that wake together share each step.
 */
@Injectable()
export class DeliveryService {
  constructor(
    private readonly snapshots: ReleaseSnapshots,
    private readonly permissions: KeyPermissions,
    private readonly renderer: ConfigRenderer,
    private readonly deleted: DeletedReads,
    private readonly polls: WaitingPolls,
    private readonly clock: CenterClock,
  ) {}

  /** Waits up to `waitMs` for a response that the caller does not have. */
  async read(principal: Principal, request: ConfigRequest, connection: Connection): Promise<Delivery> {
    let snapshot = await this.snapshots.read(request.env, request.namespaces);
    let delivery = await this.deliver(principal, request, snapshot);
    if (delivery.isModified || request.waitMs === 0) return delivery;
    const poll = this.polls.open(principal.user);
    let ending: 'time' | 'closed' | undefined;
    const end = (reason: typeof ending): void => {
      ending = reason;
      poll.wake();
    };
    const timer = after(this.clock, request.waitMs).subscribe(() => end('time'));
    connection.onClose(() => end('closed'));
    try {
      while (!delivery.isModified && ending === undefined) {
        await poll.changed(snapshot);
        if (ending === 'closed') break;
        // The login is checked after the read, so a revocation also hides every later release.
        snapshot = await this.snapshots.read(request.env, request.namespaces);
        delivery = await this.deliver(await connection.refresh(), request, snapshot);
      }
      return delivery;
    } finally {
      timer.unsubscribe();
      poll.close();
    }
  }

  private async deliver(principal: Principal, request: ConfigRequest, snapshot: Snapshot): Promise<Delivery> {
    const stacks = readableLayers(request, snapshot, await this.permissions.of(principal));
    await this.deleted.note(principal, stacks.flat(), request.traits?.instanceId);
    const rendered = await this.renderer.render(stacks, request);
    const isKnown = request.knownHashes.some((hash) => hash === rendered.hash || hash === '*');
    return { ...rendered, isModified: !isKnown };
  }
}
