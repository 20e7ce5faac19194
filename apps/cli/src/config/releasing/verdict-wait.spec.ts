import { type Evidence, type Progress, type Verdict } from '@conclave/center-api';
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
async function output(
  verdicts: Verdict[],
  live: Partial<Progress> = {},
  detail: object = {},
): Promise<readonly string[]> {
  const lines: string[] = [];
  const session = {
    env: 'dev',
    center: {
      verdict: async () => verdicts.shift(),
      progress: async () => ({ ...release, applied: 2, pending: 0, rejected: 0, laggards: [], ...live }),
      releaseDetail: async () => detail,
    },
    terminal: { now: () => 0, wait: async () => undefined, tell: (line: string) => lines.push(line) },
    showLines: (shown: readonly string[]) => lines.push(...shown),
  } as unknown as ConfigSession;
  const verdict = await awaitVerdict(session, { env: 'dev', documents: [release] }, target);
  await showVerdict(session, verdict!, target, {});
  return lines;
}

describe('a failed verdict', () => {
  const failed = verdictOf('failed', { state: 'failed', cause: 'handler', reason: 'Work.mode threw Error' });

  it('advises a rollback of a release', async () => {
    expect((await output([failed])).at(-1)).toContain('rollback shop/env --env dev --if-current 11');
  });

  it.each([{ restores: '9' }, { restoredTo: 1 }])(
    'does not advise undoing a rollback or restore (%j)',
    async (detail) => {
      const advice = (await output([failed], {}, detail)).at(-1);
      expect(advice).toContain('conclave config history shop/env --env dev');
      expect(advice).not.toContain('--if-current');
    },
  );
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
