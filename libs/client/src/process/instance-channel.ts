import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Clock, nodeRuntime, type Timer } from '../base/runtime.js';
import {
  type Decisions,
  type HttpPorts,
  type ReportMember,
  type ReportMembers,
  type SharedInstance,
} from '../base/shared-report.js';
import { unsupportedVersionError } from '../base/unsupported-version.js';
import { type Environment } from './marks.js';

/** Tells an SDK in the command of `conclave run` which instance it belongs to. */
export const instanceVariable = 'CONCLAVE_RUN_INSTANCE';

/**
 * One JSON line: a member's live variables, row, rejections or clean exit, the wrapper's decisions, a request with `check`, or the
 * response with the same `id`. The two sides can have different versions, so later ones may only add fields.
 */
export interface Message {
  readonly live?: readonly string[];
  readonly row?: string;
  readonly rejected?: readonly string[];
  readonly isFinished?: true;
  /** A counter's process has accepted a connection. */
  readonly isServing?: true;
  /** A counter's ports, in its first message and after each change. An SDK of 0.6.0 sends none. */
  readonly ports?: HttpPorts;
  /** See {@link ReportMember.assumesUp}. */
  readonly assumesUp?: boolean;
  readonly decisions?: Decisions;
  readonly id?: number;
  readonly check?: string;
  readonly value?: string;
  readonly verdict?: string | undefined;
}

export interface ChannelContext {
  /** How long a member that has disconnected is expected back. */
  readonly rejoinMs: number;
  readonly isRestarting: () => boolean;
  /** Called when the socket cannot be opened. Members then report by themselves. */
  readonly failed: (error: Error) => void;
  /** Called when a member has not come back in time. */
  readonly dropped: () => void;
  /** Receives the identities of the releases that the connected members reject. */
  readonly rejected?: (identities: readonly string[]) => void;
  readonly clock?: Clock;
}

/**
 * The side of `conclave run`. Its socket is in a folder that only this user can enter.
 *
 * Invariant: a member that disconnects is listed until another replaces it or `rejoinMs` have passed. The exception is
 * one that exits cleanly while the command keeps running, if it is one of several or has never reported a start.
 */
export class InstanceChannel implements ReportMembers {
  readonly socket: string;
  readonly counterSocket: string;
  /** The variables that the command applies without a restart. They are kept while it restarts. */
  liveVariables: readonly string[] = [];
  private readonly folder = mkdtempSync(join(tmpdir(), 'conclave-run-'));
  private readonly connected = new Set<Member>();
  private readonly missing = new Map<ReportMember, Timer>();
  private readonly server: Server = createServer((socket) => this.add(socket));
  private readonly counting = new Set<Member>();
  private readonly counterServer: Server = createServer((socket) => this.addCounter(socket));
  private changed: () => void = () => undefined;
  private decisions: Decisions = {};

  constructor(private readonly context: ChannelContext) {
    this.socket = join(this.folder, 'socket');
    this.server.on('error', context.failed).listen(this.socket).unref();
    this.counterSocket = join(this.folder, 'counts');
    // The other socket fails for the same reason, and reports it.
    this.counterServer
      .on('error', () => undefined)
      .listen(this.counterSocket)
      .unref();
  }

  /** A process without a server gets no checks, because a start script can be blocked for as long as its child runs. */
  get counters(): readonly ReportMember[] {
    return [...this.counting].filter(({ isServing }) => isServing);
  }

  /** The ports of each preloaded process. Undefined for a process that has a server, but does not report its ports. */
  get ports(): readonly (HttpPorts | undefined)[] {
    return [...this.counting].filter(({ ports, isServing }) => ports ?? isServing).map(({ ports }) => ports);
  }

  get hasCounters(): boolean {
    return this.counting.size > 0;
  }

  get all(): readonly ReportMember[] {
    return [...this.connected, ...this.missing.keys()];
  }

  onChange(listener: () => void): void {
    this.changed = listener;
  }

  /** Updates these decisions, for the members of now and later. */
  announce(changes: Decisions): void {
    const decisions = (this.decisions = { ...this.decisions, ...changes });
    for (const { socket } of [...this.connected, ...this.counting]) send(socket, { decisions });
  }

  close(): void {
    this.server.close();
    this.counterServer.close();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private add(socket: Socket): void {
    const [replaced] = this.missing.keys();
    if (replaced !== undefined) this.forget(replaced);
    const member = new Member(socket, replaced?.earlierRow, ({ live, rejected }) => {
      if (rejected !== undefined)
        this.context.rejected?.([...this.connected].flatMap((each) => each.rejected));
      this.liveVariables = live ?? this.liveVariables;
      this.changed();
    });
    this.connected.add(member);
    send(socket, { decisions: this.decisions });
    this.changed();
    socket.once('close', () => {
      this.connected.delete(member);
      const isOptional = this.connected.size > 0 || member.assumesUp === true;
      const isDone = member.isFinished && isOptional && !this.context.isRestarting();
      if (!isDone) this.expectBack(member);
      this.changed();
    });
  }

  private addCounter(socket: Socket): void {
    const counter = new Member(socket, undefined, () => undefined);
    this.counting.add(counter);
    send(socket, { decisions: this.decisions });
    this.changed();
    socket.once('close', () => {
      this.counting.delete(counter);
      this.changed();
    });
  }

  private expectBack({ row, earlierRow, assumesUp }: ReportMember): void {
    const { clock = nodeRuntime.clock, rejoinMs, dropped } = this.context;
    const member = {
      row: undefined,
      earlierRow: row ?? earlierRow,
      assumesUp,
      request: () => Promise.resolve(undefined),
    };
    const timer = clock.setTimer(rejoinMs, () => {
      this.forget(member);
      dropped();
      this.changed();
    });
    this.missing.set(member, timer);
  }

  private forget(member: ReportMember): void {
    this.missing.get(member)?.cancel();
    this.missing.delete(member);
  }
}

class Member implements ReportMember {
  row: string | undefined;
  rejected: readonly string[] = [];
  isFinished = false;
  isServing = false;
  ports: HttpPorts | undefined;
  assumesUp: boolean | undefined;
  private readonly pending = new Map<number, (verdict: string | undefined) => void>();
  private requests = 0;

  constructor(
    readonly socket: Socket,
    readonly earlierRow: string | undefined,
    changed: (message: Message) => void,
  ) {
    onMessages(socket, (message) => {
      if (message.id !== undefined) return this.pending.get(message.id)?.(message.verdict);
      this.row = message.row ?? this.row;
      this.rejected = message.rejected ?? this.rejected;
      this.isFinished ||= message.isFinished === true;
      this.isServing ||= message.isServing === true;
      this.ports = message.ports ?? this.ports;
      this.assumesUp = message.assumesUp ?? this.assumesUp;
      changed(message);
    });
    socket.once('close', () => {
      for (const resolve of this.pending.values()) resolve(undefined);
    });
  }

  request(check: string, value: string): Promise<string | undefined> {
    const id = (this.requests += 1);
    const response = new Promise<string | undefined>((resolve) => this.pending.set(id, resolve));
    send(this.socket, { id, check, value });
    return response.finally(() => this.pending.delete(id));
  }
}

/**
 * Undefined outside of `conclave run --pass-credentials`.
 *
 * @throws InvalidArgumentError under an unsupported version of it.
 */
export function sharedInstanceIn(environment: Readonly<Environment>): SharedInstance | undefined {
  const shared = parsed(environment[instanceVariable] ?? '');
  if (shared !== undefined && !Object.hasOwn(shared, 'restartRules'))
    throw unsupportedVersionError('the conclave run that started this process');
  return shared as SharedInstance | undefined;
}

/**
 * The side of a preload in the command. Without a connection, its requests are not counted. Returns the function that
 * sends its ports.
 */
export function joinAsCounter(path: string, respond: (check: string) => string): (ports: HttpPorts) => void {
  const socket = connect(path);
  const onConnection = (): void => {
    // Node 20 skips the next subscriber of a channel if one leaves during a message.
    queueMicrotask(() => unsubscribe('net.server.socket', onConnection));
    send(socket, { isServing: true });
  };
  subscribe('net.server.socket', onConnection);
  onMessages(socket, ({ id, value = '' }) => {
    if (id !== undefined) send(socket, { id, verdict: respond(value) });
  });
  return (ports) => send(socket, { ports });
}

/** The socket keeps neither process running. An error closes it, which both sides handle. */
export function onMessages(socket: Socket, listener: (message: Message) => void): void {
  socket.unref().on('error', () => undefined);
  createInterface({ input: socket })
    .on('error', () => undefined)
    .on('line', (line) => listener(parsed(line) ?? {}));
}

export function send(socket: Socket, message: Message): void {
  socket.write(`${JSON.stringify(message)}\n`);
}

function parsed(text: string): object | undefined {
  try {
    return (JSON.parse(text) as object | null) ?? undefined;
  } catch {
    return undefined;
  }
}
