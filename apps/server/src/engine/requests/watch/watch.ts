import { etcdserverpb, type ProtocolError } from '@conclave/protocol';
import { watchBounds, type WatchStream } from '../../watch/watch-stream.js';
import { type NeededAccess } from '../../auth/access-check.js';
import { nobody } from '../../auth/caller.js';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { type RangeBounds } from '../../mvcc/range-bounds.js';
import { asProtocolError, decodeRequest } from '../decode.js';
import { type RequestCaller, type RequestStream, type ResponseStream } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { type OpenWatch } from './open-watches.js';
import { type MemberComponents } from '../member-components.js';

/**
 * The Watch service: one stream has many watches (etcd v3, "Watch"). Unlike in etcd, learners serve it too.
 */
export const watchMethods: readonly MethodDefinition[] = [
  {
    path: '/etcdserverpb.Watch/Watch',
    json: ['watch'],
    onLearner: true,
    inDoubt: false,
    needsLeader: false,
    access: touchedByWatch,
    create: (parts) => ({
      kind: 'stream',
      refusesByItself: true,
      open: (context, responses) => new WatchCall(parts, context, responses),
    }),
  },
];

/** Creating a watch reads its keys. All other requests are about the caller's own watches. */
function touchedByWatch(bytes: Uint8Array): NeededAccess {
  const { request_union: union } = decodeRequest(etcdserverpb.WatchRequest, bytes);
  if (union?.$case !== 'create_request') return 'user';
  return new TouchedKeys().bounds(watchBounds(union.value));
}

class WatchCall implements RequestStream, OpenWatch {
  private readonly stream: WatchStream;

  constructor(
    private readonly parts: MemberComponents,
    readonly context: RequestCaller,
    private readonly responses: ResponseStream,
  ) {
    const { sendFramed } = responses;
    const { access } = parts.machine;
    this.stream = parts.hub.open(
      {
        send: (message) => responses.send(message),
        ...(sendFramed === undefined ? {} : { sendFramed }),
      },
      (bounds) => access.refusalOf(context.caller ?? nobody, new TouchedKeys().bounds(bounds)),
    );
    responses.onDrain = () => this.stream.drained();
    parts.watches.add(this);
  }

  get size(): number {
    return this.stream.watchers.size;
  }

  *ranges(): Iterable<RangeBounds> {
    for (const { bounds } of this.stream.watchers.values()) yield bounds;
  }

  message(bytes: Uint8Array): void {
    try {
      this.stream.handle(decodeRequest(etcdserverpb.WatchRequest, bytes));
    } catch (error) {
      this.end(asProtocolError(error));
    }
  }

  rightsChanged(): void {
    this.stream.reauthorize();
  }

  /** The caller may still read, so its watches go on. */
  halfClose(): void {}

  cancel(): void {
    this.parts.watches.remove(this);
    this.stream.close();
  }

  end(error: ProtocolError): void {
    this.cancel();
    this.responses.end(error);
  }
}
