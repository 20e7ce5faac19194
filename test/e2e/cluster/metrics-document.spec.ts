import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { documentedMetrics } from '../../docs/documented-metrics.js';
import { parseExposition } from '../server/exposition.js';
import { ClusterFixture } from './cluster-fixture.js';

describe('docs/reference/metrics.md', () => {
  let fixture: ClusterFixture;

  beforeAll(async () => {
    fixture = await ClusterFixture.start(3);
    await vi.waitFor(() => fixture.leader(), { timeout: 30_000, interval: 20 });
  });

  afterAll(() => fixture?.end());

  it('names every metric of every member, with its type, and none that does not exist', async () => {
    const documented = new Map(documentedMetrics().map((metric) => [metric.name, metric]));
    expect(documented.size, 'no metric is listed twice').toBe(documentedMetrics().length);
    expect(documented.size).toBeGreaterThan(60);
    const exposed = new Set<string>();
    for (const { url } of fixture.members) {
      await fetch(`${url}/readyz`);
      const families = parseExposition(await (await fetch(`${url}/metrics`)).text());
      for (const [name, { type }] of families) {
        expect(documented.get(name)?.type, name).toBe(type);
        exposed.add(name);
      }
    }
    const missing = [...documented].filter(([name, { isLate }]) => !isLate && !exposed.has(name));
    expect(missing.map(([name]) => name)).toEqual([]);
  });
});
