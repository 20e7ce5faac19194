import { GrpcStatus, ProtocolError, v3lockpb } from '@conclave/protocol';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { type MethodDefinition } from '../method-definition.js';
import { Acquisition, type AcquisitionKind, neededToAcquire } from './acquisition.js';
import { queueMethod, replyWith } from './queue-method.js';

const lock: AcquisitionKind = {
  expired: ProtocolError.unnamed(GrpcStatus.Unknown, 'mutex: session is expired'),
  response: (header, { key }) => v3lockpb.LockResponse.encode({ header, key }).finish(),
};

/** etcd's Lock service. As in etcd, Unlock deletes any key that the caller may write. */
export const lockMethods: readonly MethodDefinition[] = [
  {
    path: '/v3lockpb.Lock/Lock',
    json: ['lock/lock'],
    ...queueMethod(v3lockpb.LockRequest, neededToAcquire, (store, request, context, reply) =>
      new Acquisition(store, request, lock, context, reply).start(),
    ),
  },
  {
    path: '/v3lockpb.Lock/Unlock',
    json: ['lock/unlock'],
    ...queueMethod(
      v3lockpb.UnlockRequest,
      ({ key }) => new TouchedKeys().put({ key: key.toString('latin1'), lease: 0n, prevKv: false }),
      (store, { key }, context, reply) =>
        replyWith(
          reply,
          store
            .delete(context, key)
            .then(({ header }) => v3lockpb.UnlockResponse.encode({ header }).finish()),
        ),
    ),
  },
];
