import { join } from 'node:path';
import { type ConfigRef, fileCache } from '@conclave/client';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { useSamples } from '../../docs/samples.js';
import { loadSample } from '../../e2e/sdk/page-files.js';
import { useFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';
import { SampleProject } from './sample-project.js';

const samples = await useSamples('sdk-config');
const fixture = useFixture();
const billing = { env: 'dev', app: 'till', namespace: 'billing' };

it('has a worker that follows valid releases, and closes its client at SIGTERM', async () => {
  const project = new SampleProject(fixture, { 'worker.mts': samples.take('// worker.mts').code });
  const command = samples.take('node worker.mts');
  const worker = project.start(command.code);
  await expect.poll(() => worker.lines).toEqual([command.output]);
  await expect.poll(() => fixture.run('get /conclave/instances/dev/shop/ --prefix')).toContain('billing');

  await new SampleTerminal(fixture).run([samples.take('retry.max=5'), samples.take('retry.max=seven')]);
  worker.child.kill('SIGTERM');
  expect(await worker.exitCode).toBe(0);
  expect(worker.lines).toEqual([command.output, 'retry.max is 5']);
});

it('has a schema that converts a stored string', async () => {
  await fixture.publish({ ...billing, namespace: 'mail' }, 'host=smtp', 'port="25"');
  const { mail } = await loadSample<{ mail: ConfigRef<object> }>(`export ${samples.take('z.object').code}`, {
    client: fixture.instance({ app: 'till' }),
    z,
  });
  expect({ ...mail.value }).toEqual({ host: 'smtp', port: 25 });
});

it('has an override file that takes precedence over the release', async () => {
  await fixture.publish(billing, 'retry.max=4');
  const folder = fixture.folder({ 'overrides.json': samples.take('payment provider').code });
  const { config } = fixture.instance({ app: 'till', overrideFile: join(folder, 'overrides.json') });
  expect((await config.ref('billing', { retry: { max: 3 } })).value.retry.max).toBe(0);
});

it('has a pinned file that replaces the release', async () => {
  await fixture.publish(billing, 'retry.max=6');
  const directory = fixture.folder({ 'config+dev+till.pinned.json': samples.take('"format"').code });
  const { config } = fixture.instance({ app: 'till', cache: fileCache({ directory }) });
  expect((await config.ref('billing', { retry: { max: 3 } })).value.retry.max).toBe(5);
  expect((await config.ref('base/limits', { perMinute: 1 })).value.perMinute).toBe(100);
});
