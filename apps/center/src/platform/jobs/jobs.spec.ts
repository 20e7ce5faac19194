import { op, UnauthorizedError, UnavailableError } from '@conclave/client';
import { fakeConclave, type FakeConclave } from '@conclave/client/testing';
import { BehaviorSubject, defer, of, Subject, throwError } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Term } from './job.js';
import { Jobs } from './jobs.js';

const denial = new UnauthorizedError('permission denied', { reason: 'PermissionDenied' });

function center(conclave: FakeConclave = fakeConclave(), defects: unknown[] = []) {
  const jobs = new Jobs(conclave.client(), conclave.clock, { report: (error) => defects.push(error) });
  onTestFinished(() => jobs.onModuleDestroy());
  return { conclave, jobs, defects, status: () => jobs.statuses()[0] };
}

function twoCenters() {
  const conclave = fakeConclave();
  const isNeeded$ = new BehaviorSubject(false);
  const terms: Term[] = [];
  const defects: unknown[] = [];
  const trigger = (term: Term) => {
    terms.push(term);
    return of([]);
  };
  const centers = [center(conclave, defects), center(conclave, defects)];
  for (const { jobs } of centers) jobs.add({ name: 'rollouts', electedWhile$: isNeeded$, trigger });
  const states = () => centers.map(({ status }) => status().state).sort();
  return { conclave, client: conclave.client(), isNeeded$, terms, defects, states, centers };
}

describe('the tasks of a job', () => {
  it('run one at a time per key, and only the newest of those that wait', async () => {
    const { conclave, jobs } = center();
    const due$ = new Subject<string[]>();
    const started: string[] = [];
    const run = (task: string) => {
      started.push(task);
      return new Promise<void>((resolve) => void conclave.clock.setTimer(1_000, resolve));
    };
    jobs.add<string>({ name: 'purge', trigger: () => due$, keyOf: (task) => task[0], run });
    due$.next(['a1', 'b1']);
    await conclave.advance('500ms');
    due$.next(['a2', 'a3']);
    await conclave.settle();
    expect(started).toEqual(['a1', 'b1']);
    await conclave.advance('1m');
    expect(started).toEqual(['a1', 'b1', 'a3']);
  });

  it('run again after the time that they return, until the center stops', async () => {
    const { conclave, jobs } = center();
    let runs = 0;
    jobs.add({ name: 'purge', trigger: () => of([undefined]), run: async () => ((runs += 1), 10_000) });
    await conclave.advance('25s');
    jobs.onModuleDestroy();
    await conclave.advance('1m');
    expect(runs).toBe(3);
  });

  it.each([
    ['transient', new UnavailableError('no leader'), 61, []],
    ['permanent', denial, 6, [expect.stringMatching(/job purge failed.*grant-permission/)]],
    ['permanent', new TypeError('planted'), 6, [expect.stringMatching(/planted\n\s+at /)]],
  ])(
    'are retried after a %s error, which is logged once if permanent',
    async (kind, error, attempts, log) => {
      const { conclave, jobs, defects, status } = center();
      let runs = 0;
      let isBroken = true;
      const run = async () => {
        runs += 1;
        if (isBroken) throw error;
      };
      jobs.add({ name: 'purge', trigger: () => of([undefined]), run });
      await conclave.advance('60500ms');
      expect([runs, defects]).toEqual([attempts, log]);
      expect(status()).toMatchObject({ state: 'failing', lastFailure: { kind } });
      isBroken = false;
      await conclave.advance('31s');
      expect(status()).toMatchObject({
        state: 'ok',
        lastSuccessAt: expect.any(Number),
        lastFailure: { kind },
      });
    },
  );

  it('keep the job failing while one of them fails, although others succeed', async () => {
    const { conclave, jobs, status } = center();
    const due$ = new BehaviorSubject(['bad']);
    const run = async (task: string) => (task === 'bad' ? Promise.reject(denial) : undefined);
    jobs.add<string>({ name: 'purge', trigger: () => due$, keyOf: (task) => task, run });
    await conclave.advance('100ms');
    due$.next(['good']);
    await conclave.advance('100ms');
    expect(status()).toMatchObject({ state: 'failing', lastSuccessAt: expect.any(Number) });
  });
});

describe('a denied watch', () => {
  it.each(['trigger', 'election', 'elected trigger'])(
    'of a %s is logged and subscribed again',
    async (place) => {
      const { conclave, jobs, defects, status } = center();
      let isDenied = true;
      let runs = 0;
      const watch = <T>(isAffected: boolean, value: T) =>
        defer(() => (isAffected && isDenied ? throwError(() => denial) : new BehaviorSubject(value)));
      jobs.add({
        name: 'rollouts',
        ...(place === 'trigger' ? {} : { electedWhile$: watch(place === 'election', true) }),
        trigger: () => watch(place !== 'election', [undefined]),
        run: async () => void (runs += 1),
      });
      await conclave.advance('10s');
      expect([runs, status().state, defects.length]).toEqual([0, 'failing', 1]);
      isDenied = false;
      await conclave.advance('10s');
      expect([runs, status().state]).toEqual([1, 'ok']);
    },
  );
});

describe('the election of a job', () => {
  it('ends a term at once when its center resigns, and campaigns again', async () => {
    const { conclave, isNeeded$, terms, centers, defects } = twoCenters();
    isNeeded$.next(true);
    await conclave.advance('1s');
    const active = centers.find(({ status }) => status().state === 'ok')!;
    expect(active.jobs.resign()).toHaveLength(1);
    expect(terms[0].signal.aborted).toBe(true);
    await conclave.advance('2s');
    expect([terms.length, active.status().state, defects]).toEqual([2, 'standby', []]);
    // A campaign has a lease too, which would block the queue.
    expect(active.jobs.resign()).toHaveLength(1);
  });

  it('writes nothing without work, and leaves no key or lease after it', async () => {
    const { conclave, client, isNeeded$, terms, states } = twoCenters();
    await conclave.advance('1m');
    expect((await client.kv.range('/', { prefix: true })).revision).toBe(1n);
    isNeeded$.next(true);
    await conclave.advance('1m');
    expect(terms.map(({ signal }) => signal.aborted)).toEqual([false]);
    expect(states()).toEqual(['ok', 'standby']);
    isNeeded$.next(false);
    await conclave.advance('1s');
    expect(terms.map(({ signal }) => signal.aborted)).toEqual([true]);
    expect(states()).toEqual(['idle', 'idle']);
    expect((await client.kv.range('/', { prefix: true })).entries).toEqual([]);
    expect(await client.leases.list()).toEqual([]);
  });

  it('elects another center when the lease expires, and fences off the former one', async () => {
    const { conclave, client, isNeeded$, terms, defects } = twoCenters();
    isNeeded$.next(true);
    await conclave.advance('1s');
    const leader = await client.elections.election('/conclave/drivers/rollouts', { raw: true }).leader();
    await conclave.expireLease(leader!.leaseId);
    await conclave.advance('5s');
    const writes = terms.map(({ fence }) =>
      client.kv
        .txn()
        .if(...fence)
        .do(op.put('a', 'b'))
        .commit(),
    );
    expect((await Promise.all(writes)).map(({ succeeded }) => succeeded)).toEqual([false, true]);
    expect(defects).toEqual([]);
  });
});
