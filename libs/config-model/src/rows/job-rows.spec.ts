import { describe, expect, it } from 'vitest';
import { ConfigModelError } from '../error.js';
import { type JobRecord } from './job-record.js';
import { jobRows } from './job-rows.js';

const releases = [{ name: 'shop/main', release: '7', hash: '0a1b2c3d', isGray: true }] as const;
const run = {
  state: 'failed',
  at: 9_000,
  id: 'r',
  startedAt: 9_004,
  durationMs: 20,
  instance: 'pod',
  releases,
  error: 'Error (E1)',
  trigger: 'catch-up',
} as const;
const record: JobRecord = {
  kind: 'once',
  schedule: { expression: '* * * * * *', timeZone: 'UTC', isEnabled: true },
  configRevision: 5n,
  ...{ since: 1, through: 9_000, nextAt: 10_000, graceMs: 500, seenAt: 9_024, clusterId: 2n ** 63n },
  entries: [{ state: 'missed', at: 1_000, until: 8_000, count: 8 }, run],
  lastFailure: run,
};

/** Stores have rows like this one, so it must stay readable. */
const stored =
  '{"version":1,"kind":"once","schedule":{"expression":"* * * * * *","timeZone":"UTC","isEnabled":true},"configRevision":"5","since":1,"through":9000,"nextAt":10000,"graceMs":500,"seenAt":9024,"clusterId":"9223372036854775808","entries":[["missed",1000,null,null,null,null,null,{"until":8000,"count":8}],["failed",9000,"r",4,20,0,1,{"error":"Error (E1)","trigger":"catch-up"}]],"lastFailure":["failed",9000,"r",4,20,0,1,{"error":"Error (E1)","trigger":"catch-up"}],"shared":["pod",[{"name":"shop/main","release":"7","hash":"0a1b2c3d","isGray":true}]]}';

describe('the rows of a job', () => {
  it('keep the format of a record', () => {
    expect(jobRows.record.encode(record)).toBe(stored);
    expect(jobRows.record.decode(stored)).toEqual(record);
  });

  it('read a claim without the prefix of a job as unrecorded', () => {
    expect(jobRows.claim.decode('{"by":"host:1","claim":"1-ab"}')).toEqual({ by: 'host:1', claim: '1-ab' });
  });

  it('reject a damaged record, or read it with times that can be formatted', () => {
    const tokens = stored.match(/"[^"]*"|\d+|null|true|./g)!;
    const replacements = ['null', '-1', '1e300', '0.5', '"x"', '[]', '{}', '[[]]', '99', '"__proto__"'];
    let readable = 0;
    for (const at of tokens.keys()) {
      for (const replacement of replacements) {
        const text = tokens.map((token, index) => (index === at ? replacement : token)).join('');
        try {
          const decoded = jobRows.record.decode(text);
          for (const entry of decoded.entries)
            new Date(entry.startedAt ?? entry.until ?? entry.at).toISOString();
          jobRows.record.decode(jobRows.record.encode(decoded));
          readable += 1;
        } catch (error) {
          expect(error, text).toBeInstanceOf(ConfigModelError);
        }
      }
    }
    expect(readable).toBeGreaterThan(300);
  });
});
