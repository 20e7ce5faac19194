import { etcdserverpb } from '@conclave/protocol';
import { type Draw } from '../world/fate.js';
import { type Member } from '../world/member.js';
import { Violation } from '../world/violation.js';
import { Connection, type ClientParts } from './connection.js';
import { hashRequest } from './requests.js';

/**
 * Asks members for the hash of their history at some revision, now and then. Members with the same compact
 * revision must have the same hash (K10), at any time and whatever the progress of their compactions.
 */
export class Auditor {
  private readonly connection: Connection;
  /** The known hashes by revision and compact revision, with the member that returned each first. */
  private readonly hashes = new Map<string, { readonly hash: number; readonly member: number }>();
  private questions = 0;
  private isOver = false;

  constructor(
    private readonly parts: ClientParts,
    /** The mean pause between two requests. */
    private readonly everyMs: number,
    client: number,
  ) {
    this.connection = new Connection(parts, client);
  }

  start(): void {
    const { fate, schedule } = this.parts;
    const number = ++this.questions;
    schedule.after(
      fate.below(2_000 * this.everyMs, 'pause of the auditor', 0, number) / 1000,
      'the auditor is awake',
      () => {
        if (this.isOver) return;
        if (!this.connection.isWaiting) this.askAny(fate.draw('audit', 0, number));
        this.start();
      },
    );
  }

  /** From now on the auditor asks only when `ask` is called. */
  stop(): void {
    this.isOver = true;
  }

  /** A forced recovery reuses the revisions that it loses. */
  forgetHashes(): void {
    this.hashes.clear();
  }

  broken(member: Member): void {
    this.connection.broken(member);
  }

  /** @param done Called with true when the member returned its hash. */
  ask(member: Member, revision: number, done: (isTold: boolean) => void): void {
    this.connection.home.stay(member);
    this.connection.call(hashRequest(revision), (outcome) => {
      if (outcome.kind === 'ok') this.judge(member.number, outcome.response);
      done(outcome.kind === 'ok');
    });
  }

  private askAny(draw: Draw): void {
    const { members, log } = this.parts;
    const serving = members.filter(({ engine }) => engine !== undefined);
    if (serving.length === 0) return;
    const { revision, compacted } = log.model;
    const at = draw.chance(0.3) ? 0 : draw.between(Math.max(1, compacted), revision);
    this.ask(draw.pick(serving), at, () => {});
  }

  private judge(member: number, response: Uint8Array): void {
    const { hash, compact_revision, hash_revision } = etcdserverpb.HashKVResponse.decode(response);
    const place = `revision ${hash_revision}, compacted to ${compact_revision}`;
    const known = this.hashes.get(place);
    if (known === undefined) this.hashes.set(place, { hash, member });
    else if (known.hash !== hash) {
      throw new Violation(
        'K10',
        `the hash at ${place}, is ${hash} at member ${member}, and was ${known.hash} at member ${known.member}`,
      );
    }
  }
}
