import { type JobStatus } from '@conclave/center-api';
import { beforeEach, expect, it } from 'vitest';
import { obstacles } from '../browser.js';
import { intercept } from '../intercept.js';
import { type AnonymousConsole } from './anonymous-console.js';

const at = Date.now();
const jobs = ['a', 'b', 'c'].flatMap((member): JobStatus[] => [
  { name: 'trials', member, state: 'ok', lastSuccessAt: at },
  member === 'b'
    ? { name: 'purge', member, state: 'failing', lastFailure: { at, kind: 'permanent', message: 'bad row' } }
    : { name: 'purge', member, state: 'idle' },
]);
const laterJob = { name: 'of-a-later-version', member: 'c', state: 'idle' };

export function backgroundJobStories({ page, center, open }: AnonymousConsole): void {
  beforeEach(async () => {
    const json = { ...(await center().cluster()), jobs: [...jobs, laterJob] };
    await intercept(page(), '*/api/v1/cluster', () => ({ json }));
  });

  it('lists a failing job under "Needs attention"', async () => {
    await open('/prod');
    await page().getByRole('link', { name: 'A background job is failing: Purge (b)' }).waitFor();
    expect(await page().getByText('No issues.').count()).toBe(0);
  });

  it('shows one row per job, with the failing one first', async () => {
    await open('/-/cluster');
    await page().getByRole('status').getByText('A background job is failing: Purge (b)').waitFor();
    const rows = page().getByRole('region', { name: 'Background jobs' }).locator('tbody tr');
    expect(await rows.allInnerTexts()).toEqual([
      expect.stringMatching(/^Purge.*Failing b.*· b\s+bad row/s),
      expect.stringMatching(/^Trials.*OK 3 members/s),
      expect.stringMatching(/^of-a-later-version\s+Idle c/),
    ]);
    expect(await obstacles(page())).toEqual([]);
  });
}
