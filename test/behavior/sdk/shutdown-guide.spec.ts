import { expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { useFixture } from '../behavior-fixture.js';
import { SampleProject, withUrl } from './sample-project.js';

const samples = await useSamples('shutdown');
const fixture = useFixture();

it('stops a follower and a leader cleanly, and leaves no candidate', async () => {
  const { code, output } = samples.take('// outbox.mjs');
  const project = new SampleProject(fixture, { 'outbox.mjs': code });
  const election = fixture.instance({ app: 'shop' }, { scope: 'app' }).elections.election('outbox');
  const leader = project.start(`${withUrl} node outbox.mjs`);
  await expect.poll(() => leader.lines).toEqual(['leading']);
  const follower = project.start(`${withUrl} node outbox.mjs`);
  await expect.poll(() => election.candidates()).toHaveLength(2);

  follower.child.kill('SIGTERM');
  expect([await follower.exitCode, follower.lines]).toEqual([0, ['stopped']]);
  leader.child.kill('SIGINT');
  expect([await leader.exitCode, leader.lines.join('\n')]).toEqual([0, output]);
  expect(await election.candidates()).toEqual([]);
});
