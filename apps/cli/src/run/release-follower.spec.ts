import { fakeConclave } from '@conclave/client/testing';
import { mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ConfigFiles } from './config-files.js';
import { Installation } from './installation.js';
import { ReleaseFollower } from './release-follower.js';
import { type Rendering } from './rendering.js';
import { RestartGate } from './restart-gate.js';
import { RestartRecord } from './restart-record.js';
import { RestartTurns } from './restart-turns.js';
import { type Launcher, type RunHost } from './run-host.js';
import { planOf } from './run-plan.js';
import { Traffic } from './traffic.js';
import { TurnKeeper } from './turn-keeper.js';

const ignore = (): undefined => undefined;
const neverExiting: Launcher = {
  run: () => new Promise(ignore),
  signal: ignore,
  stop: ignore,
  cancel: ignore,
};

function rendering(content: string): Rendering {
  return { variables: {}, contents: [content], secrets: [], label: content, id: content };
}

/** A follower of a command that reloads its file and never exits. */
function startFollower(path: string) {
  const conclave = fakeConclave();
  const client = conclave.client();
  const host: RunHost = {
    now: () => conclave.clock.monotonic(),
    wait: (ms, signal) =>
      new Promise((resolve, reject) => {
        conclave.clock.setTimer(ms, resolve);
        signal?.addEventListener('abort', () => reject(new Error('aborted')));
      }),
    random: () => 0.5,
    startLauncher: () => Promise.resolve(neverExiting),
  };
  const logged: string[] = [];
  const log = (line: string): void => void logged.push(line);
  const plan = planOf(['shop/main'], ['server'], { file: [path], signal: 'SIGHUP' }, {});
  const installation = new Installation(plan, ConfigFiles.open([path]), host, ignore, ignore);
  const turns = new RestartGate({
    record: new RestartRecord(client, plan, host.now),
    turns: new RestartTurns({
      ...host,
      mutex: client.locks.mutex('run'),
      trafficMutex: client.locks.mutex('traffic'),
      staggerMs: plan.staggerMs,
      isLimitPausable: true,
    }),
    awaitsConfirmation: true,
    log,
    wait: host.wait,
  });
  const follower = new ReleaseFollower({
    plan,
    installation,
    turns,
    keeper: new TurnKeeper({ traffic: new Traffic(undefined, host.wait), wait: host.wait, log }),
    log,
    wait: host.wait,
    checks: { validate: () => Promise.resolve([]) },
    awaitUp: () => Promise.resolve(undefined),
    isLate: () => false,
    onRestart: ignore,
  });
  return { conclave, follower, logged };
}

describe('a command with a release that the SDK has not accepted', () => {
  it('returns to the last good configuration once its file can be written again', async () => {
    const root = mkdtempSync(join(tmpdir(), 'conclave-follower-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const [folder, moved] = [join(root, 'config'), join(root, 'moved')];
    const path = join(folder, 'app.txt');
    const { conclave, follower, logged } = startFollower(path);
    follower.accept(rendering('good'));
    await conclave.advance('10s');
    void follower.propose(rendering('superseded'), new AbortController().signal, ignore);
    await conclave.advance('1s');
    expect(readFileSync(path, 'utf8')).toBe('superseded');

    // Permissions would not stop root.
    renameSync(folder, moved);
    await conclave.advance('2m');
    renameSync(moved, folder);
    await conclave.advance('30s');
    expect(readFileSync(path, 'utf8')).toBe('good');
    const pauses = logged.flatMap((line) => /retrying in (\d+) s$/.exec(line)?.[1] ?? []);
    expect(pauses).toEqual(['1', '2', '4', '8', '16', '30', '30', '30']);
  });
});
