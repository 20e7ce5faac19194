import { type AppRequests, type Evidence, type Progress, type Verdict } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { type ConfigSession } from '../base/session.js';
import { awaitVerdict, showVerdict } from './verdict-wait.js';

const release = { app: 'shop', namespace: 'env', release: '11' };
const target = { fraction: 1, timeoutMs: 60_000 };
const pods = { app: 'shop', count: 2, instances: ['a', 'b'] };
const verdictOf = (state: Verdict['state'], evidence: Omit<Evidence, keyof typeof pods>): Verdict => ({
  env: 'dev',
  state,
  policy: { rollBack: 'never' },
  documents: [{ ...release, evidence: [{ ...pods, ...evidence }] }],
  observedMs: 1_000,
});

/** The lines of both streams, as a terminal shows them. */
async function follow(
  verdicts: Verdict[],
  live: Partial<Progress> = {},
  detail: object = {},
): Promise<{ lines: readonly string[]; code: number }> {
  let now = 0;
  const lines: string[] = [];
  const session = {
    env: 'dev',
    center: {
      verdict: async () => verdicts.shift(),
      progress: async () => ({ ...release, applied: 2, pending: 0, rejected: 0, laggards: [], ...live }),
      releaseDetail: async () => detail,
    },
    terminal: { now: () => now, wait: async () => (now += 10_000), tell: (line: string) => lines.push(line) },
    showLines: (shown: readonly string[]) => lines.push(...shown),
  } as unknown as ConfigSession;
  const verdict = await awaitVerdict(session, { env: 'dev', documents: [release] }, target);
  return { lines, code: await showVerdict(session, verdict, target, {}) };
}

const output = async (...input: Parameters<typeof follow>) => (await follow(...input)).lines;

describe('a failed verdict', () => {
  const failed = verdictOf('failed', { state: 'failed', cause: 'handler', reason: 'Work.mode threw Error' });

  it.each([
    ['continues', 'probably not their cause'],
    ['pending', 'not known yet'],
  ] as const)('waits a limited time for the effect of its rollback (%s)', async (recovery, text) => {
    const undone = { ...failed, rollback: { revision: '1', documents: [], movedOn: [], skipped: [] } };
    const { lines, code } = await follow([
      { ...undone, recovery: 'pending' },
      { ...undone, recovery },
    ]);
    expect([code, lines.at(-1)]).toEqual([4, expect.stringContaining(text)]);
  });

  it('does not call a release current after its rollback, even if the progress lags behind', async () => {
    const undone = { ...failed, rollback: { revision: '1', documents: [], movedOn: [], skipped: [] } };
    expect((await output([undone])).join('\n')).not.toContain('stays current');
  });

  it('advises a rollback of a release', async () => {
    expect((await output([failed])).at(-1)).toContain('rollback shop/env --env dev --if-current 11');
  });

  it('does not advise a rollback of a first release', async () => {
    const first = { ...failed, documents: [{ ...failed.documents[0]!, release: '1' }] };
    const advice = (await output([first], { release: '1' })).at(-1);
    expect(advice).toMatch(/release 1 stays current.*correct them$/);
  });

  it('does not advise undoing a rollback or restore', async () => {
    const advice = (await output([failed], {}, { isUndo: true })).at(-1);
    expect(advice).toContain('conclave config history shop/env --env dev');
    expect(advice).not.toContain('--if-current');
  });

  it('names a signal that may be intended, and the commands that roll it back or clear it', async () => {
    const now = { affected: 0, total: 188 };
    const comparison = {
      app: 'shop',
      instance: 'a',
      route: 'POST /checkout',
      canary: { affected: 188, total: 188 },
    };
    const { lines, code } = await follow([
      {
        ...verdictOf('failed', { state: 'working' }),
        mayBeIntended: true,
        notRolledBack: 'not-caused',
        work: {
          apps: [{ work: [{ kind: 'request', now }] } as unknown as AppRequests],
          findings: [{ signal: 'client-errors', effect: 'fails', comparison }],
        },
      },
    ]);
    expect([code, lines.slice(-5)]).toEqual([
      4,
      [
        '  POST /checkout: 188 of 188 got a 4xx response with the release',
        'verdict: failed: more 4xx responses or rejected work in 188 requests',
        expect.stringContaining('not rolled back: this can be intended'),
        expect.stringContaining('conclave config rollback shop/env --env dev --if-current 11'),
        expect.stringContaining('conclave config release shop/env --env dev --expect-errors REASON'),
      ],
    ]);
  });
});

it('does not say that nothing has failed when only unsupported instances run', async () => {
  const verdict = {
    ...verdictOf('untested', { state: 'untested' }),
    documents: [{ ...release, evidence: [], unsupported: 2 }],
  };
  const { lines, code } = await follow([verdict], { release: '12' });
  expect([code, lines.at(-1)]).toEqual([
    4,
    expect.stringContaining('untested: only unsupported instances run'),
  ]);
});

describe('an untested verdict', () => {
  const evidence = { state: 'untested', cause: 'unchecked' } as const;
  const [pending, untested] = [verdictOf('pending', evidence), verdictOf('untested', evidence)];
  const notExercised = (instances: number) => ({ notExercised: { instances, causes: ['unchecked'] } });

  it('prints no line twice', async () => {
    const lines = await output([pending, pending, untested], notExercised(2));
    expect(lines).toEqual([...new Set(lines)]);
    expect(lines.at(-1)).toContain('nothing has exercised the new values');
  });

  it('does not contradict counts that are newer', async () => {
    expect((await output([untested], notExercised(1))).at(-1)).toContain('only after the verdict');
  });
});

describe('a working verdict', () => {
  const working = verdictOf('working', { state: 'working', checks: { 'health-check': 1 } });
  const death = { ...pods, cause: 'crashed', count: 1, instances: ['c'] } as const;

  it('is awaited through a bake that is longer than the default timeout', async () => {
    const baking = Array.from({ length: 24 }, (_, poll): Verdict => ({
      ...working,
      state: 'pending',
      observedMs: 10_000 * poll,
      bake: { ms: 240_000, bakedMs: 10_000 * poll },
    }));
    expect(await output([...baking, working])).toEqual([
      'waiting: applied, baked 0s of 4m',
      'shop/env: applied 2 of 2',
      'verdict: working: no errors seen in 1 health check',
    ]);
  });

  it.each([
    ['only unsupported instances', { applied: 0, unknown: 1 }, 4],
    ['supported and unsupported instances', { applied: 1, unknown: 1 }, 0],
    ['no instance', { applied: 0 }, 0],
  ])('needs a confirmation if any instance reads the release: %s', async (_, live, expected) => {
    const untested = { ...working, state: 'untested', documents: [{ ...release, evidence: [] }] } as const;
    expect((await follow([untested], live)).code).toBe(expected);
  });

  it('warns of a tolerated death', async () => {
    const evidence = [...working.documents[0]!.evidence, { ...death, state: 'untested' } as const];
    const { lines, code } = await follow([{ ...working, documents: [{ ...release, evidence }] }]);
    expect([code, lines[1]]).toEqual([
      0,
      expect.stringContaining('warning: 1 instance crashed or was killed (c)'),
    ]);
  });

  it.each<[string, Partial<Verdict>, Partial<Progress>]>([
    [
      '1 instance crashed or was killed (c)',
      { laterFailure: { at: 1, evidence: [{ ...death, state: 'failed' }], findings: [] } },
      {},
    ],
    [
      'after a rollback, restart them again',
      { laterFailure: { at: 1, evidence: [], findings: [], firstRun: { startedWith: [] } } },
      {},
    ],
    ['2 starts with release 11', {}, { failedStarts: 2 }],
  ])('exits with 4 after a later failure: %s', async (text, later, live) => {
    const { lines, code } = await follow([{ ...working, ...later }], live);
    expect([code, ...lines.slice(-2)]).toEqual([
      4,
      expect.stringContaining(text),
      expect.stringContaining('--if-current 11'),
    ]);
  });
});
