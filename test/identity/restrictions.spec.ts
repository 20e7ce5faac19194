import { type CreatePipelineRule, needsReview } from '@conclave/center-api';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Workstation } from '../e2e/cli/workstation.js';
import { password, SignInStage } from './sign-in-stage.js';
import { type Claims } from './signing-key.js';
import { jobs, TokenIssuer } from './token-issuer.js';

const stage = new SignInStage();
beforeAll(() => stage.start('conclave'));
afterAll(() => stage.end());

const runAsRoot = (line: string) =>
  new Workstation({ CONCLAVE_CENTER_URL: stage.url, CONCLAVE_USER: `root:${password}` }).run(line);

describe('a pipeline rule', () => {
  const environment = 'production';
  const target = { ...jobs.github, event_name: 'pull_request_target' };
  const logIn = async (rule: string, claims: Claims) => {
    const idToken = stage.ci.token({ environment, ...claims });
    return (await stage.with().sessions.logInPipeline({ idToken, rule })).session.user;
  };
  const add = (name: string, provider: keyof typeof jobs, fields: Partial<CreatePipelineRule> = {}) =>
    stage.root.signIn.createRule({
      ...stage.ci.rule(name, provider),
      ref: undefined,
      environment,
      ...fields,
    });

  it('without a ref rejects pull_request_target, unless root allows it', async () => {
    await add('hub', 'github');
    expect(await logIn('hub', jobs.github)).toBe('pipeline:hub');
    await expect(logIn('hub', target)).rejects.toThrow(/pull_request_target.*--allow-unprotected/);
    await add('open', 'github', { allowsUnprotected: true });
    expect(await logIn('open', target)).toBe('pipeline:open');
  });

  it('without a ref needs a protected ref or environment on GitLab', async () => {
    await add('lab', 'gitlab');
    for (const claims of [{}, { ref_protected: 'false', environment_protected: 'false' }])
      await expect(logIn('lab', { ...jobs.gitlab, ...claims })).rejects.toThrow('neither its ref nor');
    for (const claims of [{ ref_protected: 'true' }, { environment_protected: 'true' }])
      expect(await logIn('lab', { ...jobs.gitlab, ...claims })).toBe('pipeline:lab');
  });

  it.each([
    ['github', 'workflow_ref', '.github/workflows/release.yml'],
    ['gitlab', 'ci_config_ref_uri', '.gitlab-ci.yml'],
  ] as const)('of %s can name a workflow of its own project', async (provider, claim, workflow) => {
    const prefix = provider === 'github' ? 'example/shop/' : `${new URL(stage.ci.url).host}/example/shop//`;
    const logInFrom = (file?: string) =>
      logIn(provider, { ...jobs[provider], [claim]: file && `${file}@refs/heads/main` });
    await add(provider, provider, { ref: 'refs/heads/main', workflow });
    expect(await logInFrom(prefix + workflow)).toBe(`pipeline:${provider}`);
    const others = [`${prefix}other.yml`, prefix.replace('shop', 'fork') + workflow, undefined];
    for (const file of [...others, `${prefix}${workflow}@refs/other.yml`])
      await expect(logInFrom(file)).rejects.toThrow('no pipeline rule matches');
  });

  it('of an earlier release keeps working, and is listed with commands that replace it', async () => {
    const row = `{"version":1,"name":"old","provider":"github","issuer":"${stage.ci.url}","audience":"conclave","project":"4242","environment":"production","user":"pipeline:old","minutes":60}`;
    await add('old', 'github');
    await stage.store.kv.put('/conclave/identity/rules/old', row);
    expect(await logIn('old', target)).toBe('pipeline:old');
    const warnings = [...(await runAsRoot('config pipeline list')).matchAll(/^warning: .*run: (.*)$/gm)];
    expect(warnings).toHaveLength(1);
    for (const command of warnings[0][1].split(' && ')) await runAsRoot(command.replace('conclave ', ''));
    await expect(logIn('old', target)).rejects.toThrow('pull_request_target');
    expect(await logIn('old', jobs.github)).toBe('pipeline:old');
    expect((await stage.root.signIn.settings()).rules.filter(needsReview)).toEqual([]);
  });
});

it("retries a job's login while the CI provider responds with 503", async () => {
  // The center has no cached keys of a new issuer.
  const ci = await TokenIssuer.start();
  onTestFinished(() => ci.close());
  await stage.root.signIn.createRule(ci.rule('retried'));
  ci.failingOnce.add('/job').add('/keys');
  const output = await new Workstation(ci.githubVariables).run(`login ${stage.url} --ci --audience conclave`);
  expect(output).toMatch(/retrying in 1 s: GitHub Actions.*\nretrying in 1 s: .*cannot reach the provider/);
  expect(output).toContain('logged in as pipeline:retried');
});

describe('an unverified address', () => {
  const claims = (email: string, isVerified: boolean) => ({
    preferred_username: email,
    email,
    email_verified: isVerified,
  });

  it('leaves its name to its owner', async () => {
    const other = await (await stage.signIn('other', claims('ann@example.com', false))).session();
    expect([other.user, other.profile?.email]).toEqual(['person:other', undefined]);
    const owner = await (await stage.signIn('owner', claims('ann@example.com', true))).session();
    expect(owner.user).toBe('person:ann@example.com');
  });

  it('does not rename an existing person', async () => {
    await stage.signIn('bob', claims('bob@example.com', true));
    const later = await (await stage.signIn('bob', claims('bob@example.com', false))).session();
    expect(later.user).toBe('person:bob@example.com');
  });
});

describe('the provider', () => {
  const configure = (changes: object = {}) =>
    stage.root.signIn.configureProvider({ ...stage.provider.settings, ...changes });
  const member = { email: 'cat@Example.com', email_verified: true, groups: ['a,b'] };
  afterEach(() => configure({ allowedDomains: [], allowedGroups: [] }));

  it('admits only the allowed domains and groups, and creates no user for others', async () => {
    const output = await runAsRoot(
      'config sso set --allow-domain EXAMPLE.com --allow-group a,b --allow-group c',
    );
    expect(output).toMatch(/domains +example.com\ngroups +a,b, c\n/);
    // A request without the lists keeps them.
    expect(await configure()).not.toHaveProperty('warnings');
    for (const [claims, reason] of [
      [{ email: 'cat@sub.example.com' }, 'sub.example.com is not allowed'],
      [{ email_verified: undefined }, 'did not confirm'],
      [{ groups: ['a'] }, 'no allowed group'],
      [{ groups: undefined }, 'missing-claim'],
    ] as const)
      await expect(stage.signIn('denied', { ...member, ...claims })).rejects.toThrow(reason);
    expect(await stage.storedText()).not.toContain('person:denied');
    expect((await (await stage.signIn('cat', member)).session()).user).toBe('person:cat');
    await runAsRoot('config sso set --allow-all-domains --allow-all-groups');
    await stage.signIn('denied');
  });

  it('ends sessions when its restriction is narrowed, and not when it is widened', async () => {
    await configure({ allowedGroups: ['a,b'] });
    const client = await stage.signIn('cat', member);
    const cli = stage.with(await stage.confirmCli(client));
    await configure({ allowedGroups: ['a,b', 'c'] });
    expect((await cli.session()).user).toBe('person:cat');
    await configure({ allowedGroups: ['c'] });
    for (const each of [client, cli]) expect((await each.session()).user).toBeUndefined();
  });

  it.each([
    [{ allowedDomains: ['*.example.com'] }, 'allowedDomains'],
    [{ allowedDomains: [''] }, 'allowedDomains'],
    [{ allowedGroups: [''] }, 'allowedGroups'],
    [{ allowedGroups: ['a'], groupsClaim: '' }, 'groupsClaim'],
  ])('cannot have the restriction %j', async (changes, field) => {
    await expect(configure(changes)).rejects.toMatchObject({ code: 'invalid', field });
  });

  it('can require either method of client authentication, and rejects only one request', async () => {
    for (const method of ['basic', 'post'] as const) {
      Object.assign(stage.provider, { registeredMethod: method, wrongMethods: 0 });
      for (const account of ['first', 'second']) await stage.signIn(account);
      expect(stage.provider.wrongMethods).toBe(1);
    }
    stage.provider.registeredMethod = undefined;
  });

  it('warns about a new client ID and the deleted secret, and names the former ID', async () => {
    expect(await runAsRoot('config sso set --client-id second')).toMatch(
      /warning: .*no longer blocked.*'conclave'.*\nwarning: the stored client secret was deleted/,
    );
  });
});
