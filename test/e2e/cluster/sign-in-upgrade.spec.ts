import { CenterClient } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { consoleClient } from '../../identity/console-client.js';
import { password, SignInStage } from '../../identity/sign-in-stage.js';
import { hasRelease, release020, releasedProgram } from '../../members/released-program.js';
import { CenterProcess } from '../center/center-process.js';

const previousCommit = '63fc425';
const documents = [{ app: 'shop', namespace: 'main' }];
const name = { env: 'dev', ...documents[0] };
const isFull = process.env['CONCLAVE_FULL'] === '1';

describe.runIf(isFull && hasRelease(previousCommit))(
  `sign-in next to the center of ${previousCommit}`,
  () => {
    it(
      "shares password sessions and a pipeline's rows, but no session whose limits it would ignore",
      { timeout: 1_200_000 },
      async () => {
        const program = releasedProgram(previousCommit);
        const stage = new SignInStage();
        await stage.start('conclave');
        onTestFinished(() => stage.end());
        const { root, ci } = stage;
        await root.createNamespace('shop', { name: 'main' });
        await root.signIn.createRule(ci.rule('shop'));
        await root.users.grantRole('pipeline:shop', 'config:releaser:*/shop/*');
        const { token } = await stage.with().sessions.logInPipeline({ idToken: ci.token() });
        const pipeline = stage.with(token);
        await pipeline.editDraft(name, { set: { max: 1 } });
        await pipeline.release({ env: 'dev', documents });
        await pipeline.editDraft(name, { set: { max: 2 } });

        const old = await CenterProcess.start(
          stage.member.address,
          ['--login', `--user=root:${password}`],
          program,
        );
        onTestFinished(() => old.end());
        let url = old.url;
        const browser = consoleClient('', (path, init) => fetch(url + (path as string), init));
        await browser.logIn({ name: 'root', password });
        await browser.release({ env: 'dev', documents });
        expect(await browser.releases(name)).toMatchObject([
          { release: '2' },
          { releasedBy: { name: 'pipeline:shop' } },
        ]);
        url = stage.url;
        expect((await browser.session()).user).toBe('root');

        const asCookie: typeof fetch = (target) =>
          fetch(target, { headers: { cookie: `conclave-session=${token}` } });
        const userAt = async (at: string) =>
          (await new CenterClient({ url: at, fetch: asCookie }).session()).user;
        expect([await userAt(stage.url), await userAt(old.url)]).toEqual(['pipeline:shop', undefined]);
      },
    );
  },
);

describe.runIf(hasRelease(release020))(`a downgrade to ${release020}`, () => {
  const stage = new SignInStage();
  beforeAll(() => stage.start('conclave'));
  afterAll(() => stage.end());

  async function switchTo(program: string): Promise<void> {
    await stage.member.stop();
    stage.member.program = program;
    await stage.member.startWithCenter();
  }

  it('keeps a sign-in restriction when its center edits the provider', async () => {
    const { signIn } = stage.root;
    const { settings } = stage.provider;
    const current = stage.member.program;
    await signIn.configureProvider({ ...settings, allowedGroups: ['ops'] });
    await signIn.createRule({ ...stage.ci.rule('nightly'), workflow: '.github/workflows/a.yml' });
    await switchTo(releasedProgram(release020));
    await signIn.configureProvider({ ...settings, label: 'Edited' });
    expect((await signIn.settings()).rules).toHaveLength(1);
    await switchTo(current);
    expect((await signIn.settings()).provider).toMatchObject({ label: 'Edited', allowedGroups: ['ops'] });
  });
});
