import { Buffer } from 'node:buffer';
import { ProtocolError } from '@conclave/protocol';
import { type NeededAccess } from '../../auth/access-check.js';
import {
  type Caller,
  nobody,
  ownMember,
  unknownUser,
  unnamedByCertificate,
  userCaller,
} from '../../auth/caller.js';
import { asProtocolError } from '../decode.js';
import { type Reply, type RequestCaller, type UnaryMethod } from '../method.js';
import { type MethodAccess } from '../method-definition.js';
import { type MemberComponents } from '../member-components.js';

/**
 * Lets requests in, by the rights that their callers have.
 *
 * A right counts when it is granted and until it is taken away, at every member:
 *
 * - A member that would refuse a request first catches up with the others, because the right may just have been
 *   granted there.
 * - Data leave only when the caller has the right in the state that they come from.
 * - Commands are checked again when they are applied.
 */
export class AccessControl {
  private lastCertified: Caller | undefined;

  constructor(private readonly parts: MemberComponents) {}

  /** Makes a call for a caller who may make it, and refuses it otherwise. */
  call(
    access: MethodAccess,
    method: UnaryMethod,
    request: Uint8Array,
    context: RequestCaller,
    reply: Reply,
  ): void {
    if (access === 'nothing') return method.call(request, context, reply);
    if (!this.parts.machine.auth.isEnabled) {
      context.caller = this.identify(context);
      this.letInUnexamined(access, request, context);
      return method.call(request, context, this.answering(context, 'unexamined', reply));
    }
    const needed = this.examine(access, request, context);
    if (!(needed instanceof ProtocolError)) {
      this.letIn(context, needed);
      return method.call(request, context, this.answering(context, needed, reply));
    }
    // Copied, because the transport's bytes are valid only during the call.
    const held = Buffer.from(request);
    // The method would miss this cancellation, and might acquire a lock for a caller that is gone.
    let isCancelled = false;
    context.onCancel = () => (isCancelled = true);
    this.whenUpToDate(context, (error) => {
      context.onCancel = undefined;
      if (isCancelled) return;
      if (error !== undefined) return reply(error, undefined);
      const again = this.examine(access, held, context);
      if (again instanceof ProtocolError) {
        this.refused(access, held, context);
        return reply(again, undefined);
      }
      this.letIn(context, again);
      method.call(held, context, this.answering(context, again, reply));
    });
  }

  /**
   * Finds the caller of a request and what the request needs. Returns the refusal when the caller does not have
   * that.
   */
  examine(access: MethodAccess, request: Uint8Array, context: RequestCaller): NeededAccess | ProtocolError {
    context.caller = this.identify(context);
    return this.check(access, request, context.caller);
  }

  /** Returns what a request needs, or the refusal when the caller does not have that. */
  check(access: MethodAccess, request: Uint8Array, caller: Caller): NeededAccess | ProtocolError {
    try {
      const needed = this.neededFor(access, request, caller);
      return this.parts.machine.access.refusalOf(caller, needed) ?? needed;
    } catch (error) {
      return asProtocolError(error);
    }
  }

  /**
   * Calls back when this member knows everything that was committed before. With an error, it could not find out,
   * so that a refusal might be wrong.
   */
  whenUpToDate(context: RequestCaller, done: (error: ProtocolError | undefined) => void): void {
    const { replica, jsonWebTokens, sessions, clock, service } = this.parts;
    if (service.cause !== undefined) return done(ProtocolError.of('NoLeader'));
    const { token } = context;
    const catchUp = (): void => replica.linearizable(done);
    if (token === undefined || jsonWebTokens === undefined) return catchUp();
    jsonWebTokens.verify(token).then((claims) => {
      const validForMs = claims === undefined ? 0 : claims.expiresAt - clock.wall();
      if (claims !== undefined && validForMs > 0)
        sessions.remember(token, userCaller(claims.user, claims.authRevision), validForMs);
      catchUp();
    }, catchUp);
  }

  /**
   * Finds the caller of a request. Nobody has a token while authentication is off, but certificates count
   * already, so that nothing of their users is refused when it is switched on.
   */
  identify(context: RequestCaller): Caller {
    if (context.isOwn === true) return ownMember;
    const { auth } = this.parts.machine;
    const token = auth.isEnabled ? context.token : undefined;
    if (token !== undefined && token !== '')
      return (
        this.parts.sessions.callerOf(token, auth.revision, (user) => auth.isCurrent(user)) ?? unknownUser
      );
    const { certificateName, isCertificateIgnored } = context;
    if (certificateName !== undefined) return this.certified(certificateName);
    return isCertificateIgnored === true ? unnamedByCertificate : nobody;
  }

  /** Tells the list of clients about a request that needed this. */
  letIn(context: RequestCaller, needed: NeededAccess): void {
    const { clients, keyNotes } = this.parts;
    clients.letIn(context);
    if (keyNotes.isOn) keyNotes.note(context, needed);
  }

  /** The same while authentication is off. What the request needs is found out only for the notes. */
  letInUnexamined(access: MethodAccess, request: Uint8Array, context: RequestCaller): void {
    const { clients, keyNotes } = this.parts;
    clients.letIn(context);
    if (keyNotes.isOn)
      this.whenReadable(access, request, context, (needed) => keyNotes.note(context, needed));
  }

  /** Tells the list of clients about a request that was refused. */
  refused(access: MethodAccess, request: Uint8Array, context: RequestCaller): void {
    const { clients } = this.parts;
    this.whenReadable(access, request, context, (needed) => clients.refused(context, needed));
  }

  /** Calls back with what a request needs, unless it is malformed. */
  private whenReadable(
    access: MethodAccess,
    request: Uint8Array,
    { caller = nobody }: RequestCaller,
    tell: (needed: NeededAccess) => void,
  ): void {
    let needed: NeededAccess;
    try {
      needed = this.neededFor(access, request, caller);
    } catch {
      return;
    }
    tell(needed);
  }

  /** @throws ProtocolError when the request is malformed. */
  private neededFor(access: MethodAccess, request: Uint8Array, caller: Caller): NeededAccess {
    return typeof access === 'function' ? access(request, caller, this.parts) : access;
  }

  /** The same client often makes many requests in a row, so its caller is kept. */
  private certified(name: string): Caller {
    const { revision } = this.parts.machine.auth;
    if (this.lastCertified?.name !== name || this.lastCertified.authRevision !== revision)
      this.lastCertified = userCaller(name, revision, true);
    return this.lastCertified;
  }

  /** Checks the rights once more before an answer leaves, if any rights have changed since the request came. */
  private answering(context: RequestCaller, needed: NeededAccess, reply: Reply): Reply {
    const { auth, access } = this.parts.machine;
    const { revision } = auth;
    return (error, response) => {
      if (auth.revision !== revision && error === undefined && context.wasPassedOn !== true) {
        const refusal = access.refusalOf(context.caller ?? nobody, needed);
        if (refusal !== undefined) return reply(refusal, undefined);
      }
      reply(error, response);
    };
  }
}
