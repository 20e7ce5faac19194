import { expect, it } from 'vitest';
import { MetricRegistry } from '../metrics/registry.js';
import { CertificateWarnings } from './certificate-warnings.js';

const day = 86_400;

function watched(flag: string) {
  const state = { now: 0, expiry: 20 * day };
  const registry = new MetricRegistry();
  registry.collected('gauge', 'conclave_certificate_expiry_timestamp_seconds', 'Expiry.', () => [
    { labels: { flag }, value: state.expiry },
  ]);
  const lines: string[] = [];
  const logger = { warn: (line: string) => void lines.push(line) };
  const warnings = new CertificateWarnings(registry, { wall: () => state.now * 1_000 }, logger);
  const loggedAt = (now: number): string[] => {
    state.now = now;
    warnings.check();
    return lines.splice(0);
  };
  return { state, warnings, loggedAt };
}

it('warns once a day from 14 days before the expiry, at the expiry, and not after a renewal', () => {
  const { state, warnings, loggedAt } = watched('cert-file');
  const soon = [expect.stringMatching(/--cert-file expires soon; renew it/)];
  expect(loggedAt(6 * day - 1)).toEqual([]);
  expect(loggedAt(6 * day)).toEqual(soon);
  expect(loggedAt(7 * day - 1)).toEqual([]);
  expect(loggedAt(20 * day - 1)).toEqual(soon);
  expect(loggedAt(20 * day)).toEqual([expect.stringContaining('has expired')]);
  state.expiry = 400 * day;
  expect([loggedAt(21 * day), warnings.expiring()]).toEqual([[], []]);
});

it('does not suggest a renewal for a CA', () => {
  expect(watched('trusted-ca-file').loggedAt(19 * day)).toEqual([expect.stringContaining('replace that CA')]);
});
