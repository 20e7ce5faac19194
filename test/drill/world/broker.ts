import { type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

const latencyMs = 1_000;

/** Delays requests until it is opened, or none has arrived for `limitMs`. */
export class Gate {
  hasBeenReached = false;
  private timer: NodeJS.Timeout | undefined;
  open!: () => void;
  private readonly opened = new Promise<void>((resolve) => (this.open = resolve));

  constructor(private readonly limitMs: number) {}

  pass(): Promise<void> {
    this.hasBeenReached = true;
    clearTimeout(this.timer);
    this.timer = setTimeout(this.open, this.limitMs).unref();
    return this.opened;
  }
}

/**
 * The slow service that the application's hooks call, as `/ADDRESS/COMMAND[/TOPIC]`. It rejects an address or topic
 * that begins with `wrong`. Through it, a step keeps a process in a hook, whatever the machine's speed.
 */
export class Broker {
  private readonly gates = new Map<string, Gate>();

  hold(command: 'connect' | 'subscribe' | 'flush', limitMs: number): Gate {
    const gate = new Gate(limitMs);
    this.gates.set(command, gate);
    return gate;
  }

  async handle({ url = '' }: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, , command] = url.split('/');
    await Promise.all([delay(latencyMs), this.gates.get(command)?.pass()]);
    response.writeHead(url.includes('/wrong') ? 404 : 200).end();
  }
}
