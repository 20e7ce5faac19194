import { CenterClient } from '@conclave/center-api';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasRelease, releasedProgram } from '../../members/released-program.js';
import { CenterFixture } from '../center/center-fixture.js';
import { CenterProcess } from '../center/center-process.js';

const previousCommit = '6c23ad2';
const password = 'first password';
const author = { kind: 'person', name: 'Ann' } as const;
const env = 'prod';
const documents = [{ app: 'shop', namespace: 'main' }];
const name = { env, ...documents[0]! };

describe.skipIf(!hasRelease(previousCommit))(`protection next to the center of ${previousCommit}`, () => {
  it('writes rows that it can read, and flags its release', { timeout: 300_000 }, async () => {
    const fixture = await CenterFixture.start('conclave');
    onTestFinished(() => fixture.end());
    const clientOf = (user: string) =>
      new CenterClient({ url: fixture.url, author, user: { name: user, password } });
    const root = clientOf('root');
    await root.createEnv({ name: env });
    await root.createApp({ name: 'shop' });
    await root.createNamespace('shop', { name: 'main' });
    await root.editDraft(name, { set: { max: 1 } });
    await root.createAdministrator({ password });
    await root.enableAuthentication({ mayShutOut: 10 });
    await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
    await root.approvals.setProtected(env, true);
    await expect(root.release({ env, documents })).rejects.toThrow('awaits approval');
    const request = (await root.approvals.list(env)).requests[0]!;
    await clientOf('bob').approvals.approve(request);
    await root.approvals.apply(request);
    await clientOf('bob').editDraft(name, { set: { max: 2 } });
    await root.editDraft(name, { set: { max: 3 } });

    const flags = ['--user', `root:${password}`];
    const old = await CenterProcess.start(fixture.member.address, flags, releasedProgram(previousCommit));
    onTestFinished(() => old.end());
    const oldCenter = new CenterClient({ url: old.url, author });
    await oldCenter.release({ env, documents });
    expect(await oldCenter.releases(name)).toHaveLength(2);
    await expect
      .poll(async () => (await root.approvals.list(env)).unapproved, { timeout: 60_000 })
      .toEqual([{ ...documents[0], release: '2' }]);
  });
});
