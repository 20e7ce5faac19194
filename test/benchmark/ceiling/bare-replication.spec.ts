import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { BareFollower, BareLeader, BareLog } from './bare-replication.js';

it.each(['leader', 'follower'] as const)(
  'completes a put through the %s only when both logs have it',
  async (role) => {
    const folder = mkdtempSync(join(tmpdir(), 'bare-replication-'));
    const files = [join(folder, 'leader'), join(folder, 'follower')];
    const logs = files.map((file) => new BareLog(file));
    const leader = await BareLeader.listen(logs[0]);
    const follower = await BareFollower.join(logs[1], leader.port);
    onTestFinished(() => {
      leader.close();
      for (const log of logs) log.close();
      rmSync(folder, { recursive: true });
    });
    const logsWith = (text: string) =>
      new Promise((resolve) => {
        ({ leader, follower })[role].propose(Buffer.from(text), () =>
          resolve(files.filter((file) => readFileSync(file).includes(text))),
        );
      });

    // The large put arrives in several reads.
    const batch = ['first', 'second', 'large'.repeat(40_000)];
    expect(await Promise.all(batch.map(logsWith))).toEqual([files, files, files]);
    expect(await logsWith('next batch')).toEqual(files);
  },
);
