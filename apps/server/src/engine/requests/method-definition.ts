import { type NeededAccess } from '../auth/access-check.js';
import { type Caller } from '../auth/caller.js';
import { type MemberComponents } from './member-components.js';
import { type Method } from './method.js';
import { type RangeTurns } from './kv/range-turns.js';
import { type SpaceQuota } from './space/space-quota.js';

/**
 * What the caller of a method needs while authentication is on. A function decides by the request. It throws a
 * ProtocolError when the request is unreadable.
 */
export type MethodAccess =
  | 'nothing'
  | 'user'
  | 'administrator'
  | ((request: Uint8Array, caller: Caller, parts: MemberComponents) => NeededAccess);

/** Defines one method of the API: its paths, who may call it, when a member serves it, and its implementation. */
export interface MethodDefinition {
  /** The gRPC path, for example `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The paths in the JSON API, below `/v3/`. Empty when only gRPC has the method. */
  readonly json: readonly string[];
  /** True when a learner answers the method from its own data. A learner refuses all other methods. */
  readonly onLearner: boolean;
  /**
   * True when even a member whose data is in doubt serves the method, so that operators can find and repair
   * the fault.
   */
  readonly inDoubt: boolean;
  /** Who may make the calls that need no leader while the member is out of service, but its data is sound. */
  readonly outOfService?: 'any caller' | 'own center';
  /**
   * True when a request needs a leader. It then waits for the member's first leader. A function decides by
   * the request, and may throw when the request is unreadable.
   */
  readonly needsLeader: boolean | ((request: Uint8Array) => boolean);
  readonly access: MethodAccess;
  readonly create: (parts: MemberComponents, quota: SpaceQuota, turns: RangeTurns) => Method;
}

/** A method that clients know but no member serves yet. It is answered with Unimplemented. */
export type UnservedMethod = Pick<MethodDefinition, 'path' | 'json'>;
