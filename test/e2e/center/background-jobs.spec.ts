import { CenterClient, type ClusterStatus, type JobStatus } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

const at = Date.now();
const jobs = ['a', 'b', 'c'].flatMap((member): JobStatus[] => [
  { name: 'trials', member, state: 'ok', lastSuccessAt: at },
  member === 'b'
    ? { name: 'purge', member, state: 'failing', lastFailure: { at, kind: 'permanent', message: 'bad row' } }
    : { name: 'purge', member, state: 'idle' },
]);
const laterJob = { name: 'of-a-later-version', member: 'c', state: 'idle' };

describe.skipIf(browserPath === undefined)('background jobs in the console', () => {
  const page = usePage();
  let fixture: CenterFixture;
  let status: ClusterStatus;
  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    const center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Ann' } });
    await center.createEnv({ name: 'prod' });
    status = await center.cluster();
    await page().route('**/api/v1/cluster', (route) =>
      route.fulfill({ json: { ...status, jobs: [...jobs, laterJob] } }),
    );
  });
  afterAll(async () => {
    await page().close();
    await fixture.end();
  });

  it('lists a failing job under "Needs attention"', async () => {
    await page().goto(`${fixture.url}/console/prod`);
    await page().getByRole('link', { name: 'A background job is failing: Purge (b)' }).waitFor();
    expect(await page().getByText('No issues.').count()).toBe(0);
  });

  it('shows one row per job, with the failing one first', async () => {
    await page().goto(`${fixture.url}/console/-/cluster`);
    await page().getByRole('status').getByText('A background job is failing: Purge (b)').waitFor();
    const rows = page().getByRole('region', { name: 'Background jobs' }).locator('tbody tr');
    expect(await rows.allInnerTexts()).toEqual([
      expect.stringMatching(/^Purge.*Failing b.*· b\s+bad row/s),
      expect.stringMatching(/^Trials.*OK 3 members/s),
      expect.stringMatching(/^of-a-later-version\s+Idle c/),
    ]);
    expect(await obstacles(page())).toEqual([]);
  });
});
