import { decodeCheck, encodeVerdict } from '@conclave/config-model';
import { connect, type Socket } from 'node:net';
import { type Decisions, type JoinedWrapper } from '../base/shared-report.js';
import { type Message, onMessages, send } from '../process/instance-channel.js';
import { combinedVerdict } from './combined-report.js';
import { type Instance } from './instance.js';

/**
 * The connection of an instance to the `conclave run` that has started its process. Until the process joins, it only
 * receives the wrapper's decisions, through the socket of the counters, where the wrapper does not wait for it.
 */
export class WrapperLink {
  private socket: Socket;
  private isMember = false;
  private decisions: Decisions | undefined;
  /** The last value that was sent in each field. */
  private readonly sent = new Map<string, string>();

  constructor(
    private readonly wrapper: JoinedWrapper,
    private readonly instance: Pick<Instance, 'parts'>,
    private readonly onUnreachable: () => void,
  ) {
    this.isMember = wrapper.joinsAtOnce;
    this.socket = this.open(this.isMember ? wrapper.socket : wrapper.counterSocket);
  }

  /** Call it when the parts have changed. */
  update(): void {
    const { parts } = this.instance;
    for (const { settings } of parts)
      if (settings.wrapper?.decisions$.value !== this.decisions)
        settings.wrapper?.decisions$.next(this.decisions);
    const eager = parts.filter(({ settings }) => settings.wrapper?.joinsAtOnce);
    if (eager.length > 0) this.join();
    if (!this.isMember) return;
    const live = eager.flatMap(({ settings }) => settings.wiring.liveSource?.names ?? []);
    const decided = parts.filter(({ rejected }) => rejected !== undefined);
    this.sendChanges({
      assumesUp: !parts.some(({ context }) => context.phase.isObserved),
      // The wrapper keeps the last list that it has received, and a helper script must not empty it.
      ...(eager.length > 0 && { live }),
      ...(decided.length > 0 && { rejected: decided.flatMap(({ rejected = [] }) => rejected) }),
    });
  }

  sendRow(row: string): void {
    this.join();
    this.update();
    this.sendChanges({ row });
  }

  leave(): void {
    if (this.isMember) send(this.socket, { isFinished: true });
    this.socket.destroySoon();
  }

  private join(): void {
    if (this.isMember) return;
    this.isMember = true;
    this.socket.destroy();
    this.socket = this.open(this.wrapper.socket);
  }

  private open(path: string): Socket {
    const socket = connect(path);
    const onError = (error: Error): void => this.fail(error);
    const onExit = (code: number): void => void (code === 0 && send(socket, { isFinished: true }));
    socket.once('error', onError).once('connect', () => socket.off('error', onError));
    socket.once('close', () => process.off('exit', onExit));
    process.once('exit', onExit);
    onMessages(socket, ({ id, check = '', value = '', decisions }) => {
      this.decisions = decisions ?? this.decisions;
      if (decisions !== undefined) this.update();
      if (id !== undefined)
        void this.verdictOn(check, value).then((verdict) => send(socket, { id, verdict }));
    });
    return socket;
  }

  private fail({ message }: Error): void {
    const { parts } = this.instance;
    if (parts.length === 0) return;
    parts[0]!.settings.warn({
      code: 'report-failed',
      message: `conclave run cannot be reached (${message}), so this process reports by itself; restart conclave run`,
    });
    this.onUnreachable();
  }

  private async verdictOn(check: string, value: string): Promise<string | undefined> {
    const responses = this.instance.parts.map(async ({ responder }) => responder?.respond(check, value));
    const verdict = combinedVerdict({ validators: 0, violations: [] }, await Promise.all(responses));
    return verdict && responses.length > 0
      ? encodeVerdict({ hash: decodeCheck(value).hash, ...verdict })
      : undefined;
  }

  private sendChanges(message: Message): void {
    const changes = Object.entries(message).filter(
      ([name, value]) => this.sent.get(name) !== JSON.stringify(value),
    );
    for (const [name, value] of changes) this.sent.set(name, JSON.stringify(value));
    if (changes.length > 0) send(this.socket, Object.fromEntries(changes));
  }
}
