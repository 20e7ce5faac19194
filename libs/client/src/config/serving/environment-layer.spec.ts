import { decodeInstance, instanceKey } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

async function started(content: string, path: string, restartOnly = false) {
  const center = new FakeCenter();
  center.publish({ billing: { content } });
  const ref = await center.client({ report: true, environment: { HOST: 'local' } }).config.ref(
    configClass({
      name: 'Billing',
      namespace: 'billing',
      restartOnly,
      properties: { hosts: {}, host: { path, env: 'HOST' } },
      validate: (value) => ({ value }),
    }),
  );
  return { center, ref };
}

describe('a variable for one item of a released list', () => {
  it.each([
    ['hosts: [a, b]', 'hosts.0', ['local', 'b']],
    ['hosts: [a, b]', 'hosts.2', ['a', 'b', 'local']],
    ['hosts: [a, b]', 'hosts.5', ['a', 'b']],
    ['hosts: [{ name: a, port: 1 }, b]', 'hosts.0.name', [{ name: 'local', port: 1 }, 'b']],
    ['hosts: [{ names: [a, b] }]', 'hosts.0.names.1', [{ names: ['a', 'local'] }]],
  ])('keeps the other items of %s at %s', async (content, path, hosts) => {
    const { ref } = await started(content, path);
    expect(ref.value).toEqual({ hosts, host: 'local' });
  });

  it('is reported alone, and does not hide that the other items need a restart', async () => {
    const { center } = await started('hosts: [a, b]', 'hosts.0', true);
    center.publish({ billing: { content: 'hosts: [a, c]' } });
    await center.clock.advance(3_000);
    const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });
    const { namespaces } = decodeInstance((await center.world.client().kv.get(key))?.text ?? '');
    expect(namespaces.get('shop/billing')).toMatchObject({
      overridden: ['hosts.0'],
      local: [{ kind: 'variable', name: 'HOST', values: [['hosts.0']] }],
      awaitsRestart: ['hosts'],
      outcome: { cause: 'restart-needed' },
    });
  });
});
