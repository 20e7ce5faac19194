import { op } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { BehaviorSubject } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Drivers, type DriverTerm } from './drivers.js';

function twoCenters() {
  const conclave = fakeConclave();
  const isNeeded$ = new BehaviorSubject(false);
  const terms: DriverTerm[] = [];
  const defects: unknown[] = [];
  const drive = (term: DriverTerm): Promise<void> => {
    terms.push(term);
    return new Promise((resolve) => term.signal.addEventListener('abort', () => resolve()));
  };
  for (const client of [conclave.client(), conclave.client()]) {
    const drivers = new Drivers(client, conclave.clock, { report: (error) => defects.push(error) });
    drivers.add({ name: 'job', isNeeded$, drive });
    onTestFinished(() => drivers.onModuleDestroy());
  }
  return { conclave, client: conclave.client(), isNeeded$, terms, defects };
}

describe('the driver election', () => {
  it('writes nothing without work, and leaves no key or lease after it', async () => {
    const { conclave, client, isNeeded$, terms } = twoCenters();
    await conclave.advance('1m');
    expect((await client.kv.range('/', { prefix: true })).revision).toBe(1n);
    isNeeded$.next(true);
    await conclave.advance('1m');
    expect(terms.map(({ signal }) => signal.aborted)).toEqual([false]);
    isNeeded$.next(false);
    await conclave.advance('1s');
    expect(terms.map(({ signal }) => signal.aborted)).toEqual([true]);
    expect((await client.kv.range('/', { prefix: true })).entries).toEqual([]);
    expect(await client.leases.list()).toEqual([]);
  });

  it('elects another center when the lease expires, and fences off the former one', async () => {
    const { conclave, client, isNeeded$, terms, defects } = twoCenters();
    isNeeded$.next(true);
    await conclave.advance('1s');
    const leader = await client.elections.election('/conclave/drivers/job', { raw: true }).leader();
    await conclave.expireLease(leader!.leaseId);
    await conclave.advance('5s');
    const writes = terms.map(({ fence }) => client.kv.txn().if(fence).do(op.put('a', 'b')).commit());
    expect((await Promise.all(writes)).map(({ succeeded }) => succeeded)).toEqual([false, true]);
    expect(defects).toEqual([]);
  });
});
