import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { type Replica } from '../replica/replica.js';
import {
  type Method,
  type MethodTable,
  type RequestCaller,
  type StreamMethod,
  type UnaryMethod,
} from './method.js';
import { AccessControl } from './guards/access-control.js';
import { CheckedStream } from './guards/checked-stream.js';
import { type MethodDefinition } from './method-definition.js';
import { methodTable } from './method-table.js';
import { type MemberComponents } from './member-components.js';
import { RangeTurns } from './kv/range-turns.js';
import { SliceTurns } from './slice-turns.js';
import { type SpaceQuota } from './space/space-quota.js';

/** Creates the methods of a running member. The transport answers all others with Unimplemented. */
export function createMethods(parts: MemberComponents, quota: SpaceQuota): MethodTable {
  const control = new AccessControl(parts);
  const slices = new SliceTurns(parts.clock);
  const turns = new RangeTurns(slices, parts.meter);
  const sliced = { ...parts, clock: slices };
  return new Map(
    methodTable.map((definition) => [
      definition.path,
      guarded(parts, control, definition, definition.create(sliced, quota, turns)),
    ]),
  );
}

/**
 * Adds the checks that come before a method:
 *
 * - Callers that require a leader (metadata `hasleader`) are refused at once when it is lost.
 * - A learner refuses methods that it does not serve.
 * - A member that is out of service rejects nearly all methods.
 * - Before the first leader is known, requests that need one wait.
 * - While a restore is pending, all requests wait, except those for diagnosis.
 * - While authentication is on, the caller needs the rights that the method names.
 */
function guarded(
  parts: MemberComponents,
  control: AccessControl,
  definition: MethodDefinition,
  method: Method,
): Method {
  return method.kind === 'unary'
    ? guardedCall(parts, control, definition, method)
    : guardedStream(parts, definition, checkedStream(parts, control, definition, method));
}

function guardedCall(
  parts: MemberComponents,
  control: AccessControl,
  definition: MethodDefinition,
  method: UnaryMethod,
): UnaryMethod {
  const refusal = refusalOf(parts, definition);
  const { access } = definition;
  const call: UnaryMethod['call'] = (request, context, reply) => {
    const error = refusal(context, request);
    if (error !== undefined) return reply(error, undefined);
    const waits =
      awaitsRestore(parts, definition) ||
      (isEarly(parts.replica) && (context.requireLeader || needsLeader(definition, request)));
    if (!waits) return control.call(access, method, request, context, reply);
    parts.early.holdCall(request, context, reply, (held) => call(held, context, reply));
  };
  return { ...method, call };
}

/** Checks the rights for each message of a stream. */
function checkedStream(
  parts: MemberComponents,
  control: AccessControl,
  { access }: MethodDefinition,
  method: StreamMethod,
): StreamMethod {
  if (access === 'nothing') return method;
  return {
    kind: 'stream',
    open: (context, responses) => new CheckedStream(parts, control, access, method, context, responses),
  };
}

function guardedStream(
  parts: MemberComponents,
  definition: MethodDefinition,
  method: StreamMethod,
): StreamMethod {
  const refusal = refusalOf(parts, definition);
  const open: StreamMethod['open'] = (context, responses) => {
    const error = refusal(context);
    if (error !== undefined) {
      parts.clock.defer(() => responses.end(error));
      return { message() {}, halfClose() {}, cancel() {} };
    }
    if (!context.requireLeader) return method.open(context, responses);
    return parts.leaderless.guard(method, context, responses);
  };
  return {
    kind: 'stream',
    open(context, responses) {
      const isRestoring = awaitsRestore(parts, definition);
      if (!(isRestoring || isEarly(parts.replica)) || refusal(context) !== undefined)
        return open(context, responses);
      const mayBegin = (request: Uint8Array): boolean =>
        !isRestoring && !context.requireLeader && !needsLeader(definition, request);
      return parts.early.holdStream(responses, () => open(context, responses), mayBegin);
    },
  };
}

/** Even a serializable read or a watch would show revisions that the lost cluster has used. */
function awaitsRestore({ machine }: MemberComponents, { inDoubt }: MethodDefinition): boolean {
  return machine.restore.pending !== undefined && !inDoubt;
}

/** True after the start of this member, until it knows a leader. */
function isEarly(replica: Replica): boolean {
  return replica.leaderChanges === 0;
}

/** An unreadable request needs no leader to be refused. */
function needsLeader({ needsLeader: rule }: MethodDefinition, request: Uint8Array): boolean {
  if (typeof rule === 'boolean') return rule;
  try {
    return rule(request);
  } catch {
    return false;
  }
}

function isDiagnostic(definition: MethodDefinition, caller: RequestCaller, request?: Uint8Array): boolean {
  const { outOfService } = definition;
  const mayCall = outOfService === 'any caller' || (outOfService === 'own center' && caller.isOwn === true);
  return mayCall && request !== undefined && !needsLeader(definition, request);
}

/** The answer of a member with `--require-auth` to everybody but its own config center. */
const withoutUsers = ProtocolError.unnamed(
  GrpcStatus.Unauthenticated,
  'conclave: this member requires authentication (--require-auth), which is not set up yet; create the first administrator with the link in the file first-administrator in its data directory, or allow anonymous clients with --require-auth=false',
);

function refusalOf(
  { replica, machine, service, requiresAuth }: MemberComponents,
  definition: MethodDefinition,
): (caller: RequestCaller, request?: Uint8Array) => ProtocolError | undefined {
  const { onLearner, inDoubt, access } = definition;
  const isForUsers = requiresAuth && access !== 'nothing';
  return (caller, request) => {
    if (isForUsers && !machine.auth.isEnabled && caller.isOwn !== true) return withoutUsers;
    const { cause } = service;
    if (
      cause !== undefined &&
      !inDoubt &&
      (cause === 'damaged' || !isDiagnostic(definition, caller, request))
    )
      return ProtocolError.of('NoLeader');
    if (replica.refusal !== undefined && !inDoubt) return replica.refusal;
    if (replica.isLearner && !onLearner) return ProtocolError.of('NotSupportedForLearner');
    const isLost = replica.leader === 0n && !isEarly(replica);
    return isLost && caller.requireLeader ? ProtocolError.of('NoLeader') : undefined;
  };
}
