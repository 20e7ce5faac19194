import { setTimeout as delay } from 'node:timers/promises';
import { type MemberProcess } from '../members/member-process.js';

export interface Supervision {
  readonly restartAfterMs: number;
  /** No member is started after it aborts. */
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
}

/** Restarts a member whenever it exits, with the same data and ports. */
export async function supervise(
  member: MemberProcess,
  { restartAfterMs, signal, print }: Supervision,
): Promise<void> {
  const { name } = member;
  for (;;) {
    const cause = await member.ended();
    if (signal.aborted) return;
    print(`${name} exited with ${cause}; restarting it in ${restartAfterMs / 1_000} s`);
    await delay(restartAfterMs, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    // Without quorum it does not become ready. If it exits instead, the next round reports that.
    member.start().then(
      () => print(`${name} is ready`),
      () => undefined,
    );
    print(`${name} restarted with pid ${member.pid}`);
  }
}
