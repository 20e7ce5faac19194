import { expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { useFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';
import { SampleProject, withUrl } from './sample-project.js';

const samples = await useSamples('variables');
const fixture = useFixture();

it('sets released variables, and follows a live one', async () => {
  const project = new SampleProject(fixture, {
    '.env.example': samples.take('# .env.example').code,
    'maintenance.mjs': samples.take('// maintenance.mjs').code,
  });
  await new SampleTerminal(fixture).run(samples.take('config set'));
  const command = samples.take('process.env.GREETING');
  const greeting = project.start(command.code);
  expect([await greeting.exitCode, greeting.lines]).toEqual([0, [command.output]]);

  const { lines } = project.start(`${withUrl} node --import @conclave/client/register maintenance.mjs`);
  await expect.poll(() => lines).toEqual(['maintenance: false']);
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'env' }, 'MAINTENANCE=on');
  await expect.poll(() => lines).toEqual(['maintenance: false', 'maintenance: true']);
});
