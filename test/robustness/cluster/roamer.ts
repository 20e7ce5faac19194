import { type Chance } from '../../compat/chance.js';
import { type MemberProcess } from '../../members/member-process.js';
import { MemberClient } from '../traffic/member-client.js';
import { type Watcher } from '../traffic/watcher.js';
import { delay } from '../traffic/within.js';
import { type Writer } from '../traffic/writer.js';
import { impatient } from './tested-cluster.js';

/**
 * Clients that go from member to member. They also try members that are down or cut off, because they cannot
 * know that.
 */
export interface Roaming {
  readonly chance: Chance;
  /** Returns the present members. */
  readonly members: () => readonly MemberProcess[];
  readonly isOver: () => boolean;
}

/**
 * On a member that is cut off, every write waits for its timeout. Without this limit, all writers can be on such a
 * member for minutes, and none tries the majority.
 */
const stayMsMax = 2 * impatient.callMs;

/** Writes through one member after another, with a random number of operations each. */
export async function roamWriting(writer: Writer, { chance, members, isOver }: Roaming): Promise<void> {
  while (!isOver()) {
    const client = new MemberClient(chance.pick(members()), impatient);
    let steps = 1 + chance.below(80);
    const leavesAt = performance.now() + stayMsMax;
    await writer.write(client, () => isOver() || steps-- === 0 || performance.now() > leavesAt);
    await client.close();
    await delay(chance.below(30));
  }
}

/** Watches through one member after another, each for a random time or until the connection is lost. */
export async function roamWatching(watcher: Watcher, { chance, members, isOver }: Roaming): Promise<void> {
  while (!isOver()) {
    const client = new MemberClient(chance.pick(members()), impatient);
    const lost = new Promise<void>((resolve) => {
      client.channel.onState = (state) => {
        if (state === 'disconnected') resolve();
      };
    });
    watcher.connect(client);
    await Promise.race([lost, delay(50 + chance.below(1_000))]);
    watcher.disconnect();
    await client.close();
    await delay(chance.below(30));
  }
}
