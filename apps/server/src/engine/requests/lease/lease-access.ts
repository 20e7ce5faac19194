import { etcdserverpb } from '@conclave/protocol';
import { type NeededAccess } from '../../auth/access-check.js';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { decodeRequest } from '../decode.js';

/** The keys of a lease are shown only to those who may read all of them. */
export function neededForTimeToLive(bytes: Uint8Array): NeededAccess {
  const { ID, keys } = decodeRequest(etcdserverpb.LeaseTimeToLiveRequest, bytes);
  return keys ? new TouchedKeys().keysOfLease(ID) : 'user';
}

/** A renewal keeps all keys of the lease. */
export function neededForKeepAlive(bytes: Uint8Array): NeededAccess {
  return new TouchedKeys().lease(decodeRequest(etcdserverpb.LeaseKeepAliveRequest, bytes).ID);
}
