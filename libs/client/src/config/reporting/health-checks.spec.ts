import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../testing/virtual-clock.js';
import { type HealthCheck, HealthChecks } from './health-checks.js';

function checking(check: HealthCheck) {
  const clock = new VirtualClock();
  const rollouts = { isActive: true, received: '' };
  const warnings: string[] = [];
  const checks = new HealthChecks({
    warn: ({ message }) => warnings.push(message),
    clock,
    rollouts: () => ({ ...rollouts }),
    secrets: { all: [{ path: 'db.password', text: 'zq-77-xv-secret' }] },
    outcomes: { beginRound: () => () => undefined, awaitsHealth: false },
    changed: () => undefined,
  });
  checks.add(check);
  return { clock, rollouts, checks, warnings };
}

describe('health checks', () => {
  it.each<[string, HealthCheck]>([
    ['the check returned false', () => Promise.resolve(false)],
    ['queue is full', () => ({ healthy: false, reason: 'queue is full' })],
    ['no result within 5000 ms', () => new Promise(() => undefined)],
    [
      'the check threw Error (ECONNREFUSED)',
      () => Promise.reject(Object.assign(new Error('postgres://app:hunter2@db'), { code: 'ECONNREFUSED' })),
    ],
  ])('report "%s" after three failures', async (reason, check) => {
    const { clock, checks } = checking(check);
    await clock.advance(20_000);
    expect(checks.health).toEqual({ state: 'unhealthy', reason });
  });

  it('log the message of an error once until the check recovers, without secrets', async () => {
    const messages = ['no table', 'no table', undefined, 'wrong password zq-77-xv-secret'];
    const { clock, warnings } = checking(() => {
      const message = messages.shift();
      if (message !== undefined) throw new Error(message);
    });
    await clock.advance(20_000);
    expect(warnings).toEqual([
      expect.stringContaining('Error: no table'),
      expect.not.stringContaining('zq-77'),
    ]);
  });

  it('survive a thrown value that cannot be converted to a string', async () => {
    const { clock, checks, warnings } = checking(() => Promise.reject(Object.create(null)));
    await clock.advance(20_000);
    expect([checks.health?.state, warnings.length]).toEqual(['unhealthy', 1]);
  });

  it('tolerate two failures in a row', async () => {
    const results = [false, false, true, false, false];
    const { clock, checks } = checking(() => results.shift());
    const states: unknown[] = [];
    for (const ms of [0, 2_000, 2_000, 2_000, 2_000, 2_000]) {
      await clock.advance(ms);
      states.push(checks.health?.state);
    }
    expect(states).toEqual(['failing', 'failing', 'healthy', 'failing', 'failing', 'healthy']);
  });

  it("do not count a check that began before the rollout's content arrived", async () => {
    const finish: (() => void)[] = [];
    const { clock, checks, rollouts } = checking(() => new Promise<void>((resolve) => finish.push(resolve)));
    await clock.advance(0);
    rollouts.received = 'a';
    finish[0]!();
    await clock.advance(0);
    expect(checks.health).toEqual({ state: 'unknown' });
    finish[1]!();
    await clock.advance(0);
    expect(checks.health).toEqual({ state: 'healthy' });
  });

  it('do not count a round that began before a check was replaced', async () => {
    const finish: (() => void)[] = [];
    const { clock, checks } = checking(() => new Promise<void>((resolve) => finish.push(resolve)));
    await clock.advance(0);
    checks.add(() => new Promise(() => undefined));
    finish[0]!();
    await clock.advance(0);
    expect(checks.health).toEqual({ state: 'unknown' });
  });

  it('run 2 s after values change, even if further changes follow', async () => {
    let isHealthy = true;
    const { clock, checks, rollouts } = checking(() => isHealthy);
    rollouts.isActive = false;
    await clock.advance(1_000);
    isHealthy = false;
    for (const state of ['healthy', 'failing']) {
      checks.valuesChanged();
      await clock.advance(1_000);
      expect(checks.health?.state).toBe(state);
    }
  });

  it('run rarely without a rollout, and not after the stop', async () => {
    let calls = 0;
    const { clock, checks, rollouts } = checking(() => (calls += 1));
    rollouts.isActive = false;
    await clock.advance(59_000);
    checks.stop();
    await clock.advance(60_000);
    expect(calls).toBe(2);
  });
});
