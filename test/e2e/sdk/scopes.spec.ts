import { lastValueFrom } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Fixture } from '../../members/member-fixture.js';
import { targets } from '../../members/targets.js';

const config = { app: 'shop', env: 'prod', cache: false, report: false } as const;

describe('a migrating client', () => {
  it.each(targets)('leads in both scopes, and leaves no key or observation behind, on %s', async (kind) => {
    const fixture = await Fixture.start(kind);
    onTestFinished(() => fixture.end());
    const client = fixture.client({ config, scope: 'app', migrateFrom: 'global' });
    const other = fixture.client({ config, scope: 'app' });
    const election = client.elections.election('jobs');
    const observed = lastValueFrom(election.observe(), { defaultValue: null });
    const leadership = await election.campaign();
    const terms = async () => {
      const views = [
        other.elections.election('jobs', { scope: 'global' }),
        other.elections.election('jobs'),
        election,
      ];
      return Promise.all(views.map(async (view) => (await view.leader())?.term));
    };
    expect(await terms()).toEqual([leadership.term, leadership.term, leadership.term]);
    await other.kv.delete(leadership.key);
    expect(await leadership.done).toBe('key-deleted');
    await expect.poll(terms, { timeout: 30_000 }).toEqual([undefined, undefined, undefined]);
    await client.close();
    await observed;
  });
});
