import { expect, it } from 'vitest';
import { adapted, codeWith } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { password, useFixture } from '../behavior-fixture.js';

const cliSamples = await useSamples('cli');
const httpSamples = await useSamples('http-api');
const fixture = useFixture();

it('prints the options that the index of commands leaves to the help', async () => {
  const { code, stdout } = await fixture.script(cliSamples.take('conclave help').code);
  expect([code, stdout.toString()]).toEqual([0, expect.stringContaining('--rollout [steps]')]);
});

it('prints an error as the JSON that the page shows', async () => {
  const environment = { XDG_CONFIG_HOME: fixture.folder() };
  const { stderr } = await fixture.cli('context use x --json', { environment });
  expect(stderr.trim()).toBe(await codeWith('docs/reference/cli.md', '{"error"'));
});

it('releases a draft with curl', async () => {
  await fixture.run('config set shop/billing retry.max=5 --create --env prod');
  await fixture.enableAuthentication();
  const request = adapted(httpSamples.take('curl').code, { 'http://127.0.0.1:2379': fixture.url });
  const { code } = await fixture.script(`CONCLAVE_USER=root CONCLAVE_PASSWORD='${password}'\n${request}`);
  expect(code).toBe(0);
  const { current } = await fixture.as('root').namespace({ env: 'prod', app: 'shop', namespace: 'billing' });
  expect(current?.release).toBe('1');
});
