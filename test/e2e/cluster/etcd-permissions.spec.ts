import * as sdk from '@conclave/client';
import { expect, it } from 'vitest';
import { conclaveProgram, hasProgram } from '../../members/member-process.js';
import { runEtcdctl } from '../server/command.js';
import {
  billing,
  connect,
  documents,
  env,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startStore,
} from './shop-fixture.js';
import { centerOf, password } from './upgrade-center.js';

const username = 'shop';
/** The least that an instance needs: its configuration, its releases and its report. */
const accounts = [
  `user add root:${password}`,
  'role add root',
  'user grant-role root root',
  `user add ${username}:${password}`,
  'role add shop',
  'role grant-permission shop read --prefix /conclave/config/prod/shop/',
  'role grant-permission shop read --prefix /conclave/releases/prod/shop/',
  'role grant-permission shop readwrite --prefix /conclave/instances/prod/shop/',
  `user grant-role ${username} shop`,
  'auth enable',
];

it.runIf(hasProgram('etcd') && hasProgram('etcdctl'))(
  'an instance with a restricted etcd user checks drafts and applies releases',
  async () => {
    const member = await startStore('etcd');
    for (const command of accounts) {
      const { code, stderr } = await runEtcdctl(member.address, command.split(' '));
      expect(code, stderr).toBe(0);
    }
    const center = centerOf(await startCenter(member, conclaveProgram, [`--user=root:${password}`]), 'root');
    await releaseFirst(center, { max: 3 });
    const { config } = connect(member, sdk, { ...instanceOf('pod'), auth: { username, password } });
    const retries = await config.ref(
      sdk.configClass<{ max: number }>({
        name: 'Retries',
        namespace: 'billing',
        validate: ({ max }) =>
          Number(max) <= 10 ? { value: { max: Number(max) } } : { violations: ['at most 10'] },
      }),
    );
    await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 1 });
    const release = async (max: number): Promise<unknown> => {
      await center.editDraft(billing, { set: { max } });
      return center.release({ env, documents, preflight: { block: true } });
    };

    await expect(release(11)).rejects.toThrow('at most 10');
    expect(await release(4)).toMatchObject({ preflight: { state: 'passed' } });
    await expect.poll(() => center.progress(billing), patience).toMatchObject({ release: '2', applied: 1 });
    expect(retries.value.max).toBe(4);
  },
);
