import { Buffer } from 'node:buffer';
import { ProtocolError } from '@conclave/protocol';
import { type NeededAccess } from '../../auth/access-check.js';
import { type Concerned } from '../../auth/auth-state.js';
import { nobody } from '../../auth/caller.js';
import { type AccessControl } from './access-control.js';
import { type RequestCaller, type RequestStream, type ResponseStream, type StreamMethod } from '../method.js';
import { type MethodAccess } from '../method-definition.js';
import { type MemberComponents } from '../member-components.js';

/** A stream, or a unary call that waits. */
interface CheckedCall {
  rightsChanged(): void;
  /** A unary call ends through its `WaitingCall` instead. */
  refuse?(error: ProtocolError): void;
}

/** All open streams that need rights, by the names of their users. Nobody and members have the name ''. */
export class CheckedStreams {
  private readonly byUser = new Map<string, Set<CheckedCall>>();

  /** The rights of these users have changed. Streams that are not permitted any more are ended. */
  rightsChanged(concerned: Concerned): void {
    const users = concerned === 'everybody' ? [...this.byUser.keys()] : concerned;
    for (const name of users) {
      for (const stream of [...(this.byUser.get(name) ?? [])]) stream.rightsChanged();
    }
  }

  endAll(error: ProtocolError): void {
    for (const stream of [...this.byUser.values()].flatMap((streams) => [...streams])) stream.refuse?.(error);
  }

  add(name: string, stream: CheckedCall): void {
    const streams = this.byUser.get(name) ?? new Set();
    this.byUser.set(name, streams.add(stream));
  }

  remove(name: string, stream: CheckedCall): void {
    const streams = this.byUser.get(name);
    streams?.delete(stream);
    if (streams?.size === 0) this.byUser.delete(name);
  }
}

/**
 * Checks the rights for each message of a stream, and again whenever the rights of its user change.
 *
 * Invariant: while `held` is defined, the method gets no message. They come in order afterwards.
 */
export class CheckedStream implements RequestStream {
  private readonly inner: RequestStream;
  private needed: NeededAccess = 'user';
  private held: Buffer[] | undefined;
  private isHalfClosed = false;
  private isOver = false;
  /** The name under which the stream is registered. */
  private name = '';

  constructor(
    private readonly parts: MemberComponents,
    private readonly control: AccessControl,
    private readonly access: MethodAccess,
    private readonly method: StreamMethod,
    private readonly context: RequestCaller,
    private readonly responses: ResponseStream,
  ) {
    context.caller = control.identify(context);
    this.name = context.caller.name;
    parts.streams.add(this.name, this);
    this.inner = method.open(context, new ReleasingResponses(responses, () => this.release()));
  }

  message(request: Uint8Array): void {
    if (this.isOver) return;
    if (this.held !== undefined) return void this.held.push(Buffer.from(request));
    if (!this.parts.machine.auth.isEnabled) {
      this.needed = 'unexamined';
      this.control.letInUnexamined(this.access, request, this.context);
      return this.inner.message(request);
    }
    const needed = this.examine(request);
    if (!(needed instanceof ProtocolError)) return this.inner.message(request);
    this.held = [Buffer.from(request)];
    this.control.whenUpToDate(this.context, (error) => {
      if (error === undefined) this.goOn();
      else this.refuse(error);
    });
  }

  halfClose(): void {
    this.isHalfClosed = true;
    if (this.held === undefined && !this.isOver) this.inner.halfClose();
  }

  cancel(): void {
    if (this.isOver) return;
    this.release();
    this.inner.cancel();
  }

  /** The rights of the stream's user may have changed. */
  rightsChanged(): void {
    if (this.context.caller?.kind === 'nobody') this.identify();
    const { caller = nobody } = this.context;
    const { access } = this.parts.machine;
    const isChecking = this.inner.rightsChanged !== undefined;
    const refusal = access.refusalOf(caller, isChecking ? 'user' : this.needed);
    if (refusal === undefined) return this.inner.rightsChanged?.();
    this.parts.clients.refused(this.context, this.needed === 'unexamined' ? 'user' : this.needed);
    this.refuse(refusal);
  }

  /** Later messages of a stream need no login of their own, as long as its user keeps the password. */
  private examine(request: Uint8Array): NeededAccess | ProtocolError {
    const { context, parts } = this;
    const { caller = nobody } = context;
    const isKnown = caller.kind === 'user' && parts.machine.auth.isCurrent(caller);
    const needed = isKnown
      ? this.control.check(this.access, request, caller)
      : this.control.examine(this.access, request, context);
    this.register(context.caller?.name ?? '');
    if (needed instanceof ProtocolError) return needed;
    this.needed = needed;
    this.control.letIn(context, needed);
    return needed;
  }

  /** This member is up to date now, so it decides about the first held message. The others follow. */
  private goOn(): void {
    if (this.held === undefined) return;
    const [first, ...others] = this.held;
    this.held = undefined;
    const needed = this.examine(first);
    if (needed instanceof ProtocolError) {
      this.control.refused(this.access, first, this.context);
      if (this.method.refusesByItself !== true) return this.refuse(needed);
    }
    this.inner.message(first);
    for (const request of others) this.message(request);
    if (this.isHalfClosed && this.held === undefined && !this.isOver) this.inner.halfClose();
  }

  refuse(error: ProtocolError): void {
    if (this.isOver) return;
    this.release();
    this.inner.cancel();
    // A stream must not end while it is being opened.
    this.parts.clock.defer(() => this.responses.end(error));
  }

  private identify(): void {
    this.context.caller = this.control.identify(this.context);
    this.register(this.context.caller.name);
  }

  private register(name: string): void {
    if (name === this.name || this.isOver) return;
    this.parts.streams.remove(this.name, this);
    this.name = name;
    this.parts.streams.add(name, this);
  }

  private release(): void {
    this.isOver = true;
    this.held = undefined;
    this.parts.streams.remove(this.name, this);
  }
}

/**
 * The responses of a method. The stream is released when the method ends it. This is a class, because V8 keeps the
 * accessors of an object literal in the old generation, and with them the whole call.
 */
class ReleasingResponses implements ResponseStream {
  readonly sendFramed: ResponseStream['sendFramed'];

  constructor(
    private readonly responses: ResponseStream,
    private readonly release: () => void,
  ) {
    this.sendFramed = responses.sendFramed;
  }

  get onDrain(): (() => void) | undefined {
    return this.responses.onDrain;
  }

  set onDrain(callback: (() => void) | undefined) {
    this.responses.onDrain = callback;
  }

  send(message: Uint8Array): boolean {
    return this.responses.send(message);
  }

  end(error?: ProtocolError): void {
    this.release();
    this.responses.end(error);
  }
}
