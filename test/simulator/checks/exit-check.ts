import { type Version } from '../model/history.js';
import { Violation } from '../world/violation.js';
import { decodeCommand } from './commands.js';
import { type CommittedLog } from './committed-log.js';
import { allKeys, exists } from './leased-keys.js';

/** What the application had asked for when its process exited. The value of a key identifies its claim. */
export interface Exit {
  readonly who: string;
  /** The values of the claims that the exit may delete. */
  readonly releasable: ReadonlySet<string>;
  /** The keys that its requests must delete. */
  readonly due: readonly Version[];
  /** The payloads with which its requests appear in the log. */
  readonly payloads: readonly Uint8Array[];
}

interface TrackedExit extends Exit {
  readonly uncommitted: Set<Uint8Array>;
}

/** Checks M8 by the effects that the requests of exits have in the committed log. */
export class ExitCheck {
  deletedKeys = 0;
  private readonly exits: TrackedExit[] = [];
  private checked = 0;

  constructor(private readonly log: CommittedLog) {}

  exited(exit: Exit): void {
    this.check();
    const tracked = { ...exit, uncommitted: new Set(exit.payloads) };
    this.exits.push(tracked);
    this.checkComplete(tracked, this.log.last);
  }

  /** Checks the entries since the last call. */
  check(): void {
    while (this.checked < this.log.last) {
      const { data, answer } = this.log.entries[++this.checked];
      if (answer.error !== undefined) continue;
      for (const exit of this.exits) {
        const payload = exit.payloads.find((each) => isTxnWith(data, each));
        if (payload === undefined) continue;
        exit.uncommitted.delete(payload);
        this.checkChanges(exit, this.checked);
        this.checkComplete(exit, this.checked);
      }
    }
  }

  private checkChanges({ who, releasable }: Exit, index: number): void {
    const { entries, model } = this.log;
    const before = entries[index - 1].answer.revision;
    for (const { key, deleted, mod } of model.history.between(
      allKeys,
      before + 1,
      entries[index].answer.revision,
    )) {
      const owner = model.history.at(key, before)?.value ?? 'no claim';
      if (!deleted || !releasable.has(owner))
        throw new Violation('M8', `at revision ${mod}, the exit of ${who} changed ${key} of ${owner}`);
      this.deletedKeys++;
    }
  }

  private checkComplete({ who, due, uncommitted }: TrackedExit, index: number): void {
    if (uncommitted.size > 0) return;
    const left = due.find((row) => exists(this.log, row, index));
    if (left !== undefined)
      throw new Violation('M8', `all exit requests of ${who} are committed, but ${left.key} still exists`);
  }
}

function isTxnWith(data: Buffer, payload: Uint8Array): boolean {
  // The payload alone can also be part of a combined transaction.
  return data.includes(Buffer.from(payload)) && decodeCommand(data).payload.length === payload.length;
}
