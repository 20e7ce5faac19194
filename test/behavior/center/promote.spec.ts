import { applyPromotion, planPromotion, readEnvironments, type SaveDraft } from '@conclave/center-api';
import { beforeAll, describe, expect, it } from 'vitest';
import { password, useFixture } from '../behavior-fixture.js';

const app = 'shop';
const fixture = useFixture();
const api = fixture.admin({ author: { kind: 'person', name: 'Bob' } });

async function release(env: string, namespace: string, draft: Omit<SaveDraft, 'seen'>): Promise<void> {
  await api.saveDraft({ env, app, namespace }, { ...draft, seen: '0' });
  await api.release({ env, documents: [{ app, namespace }] });
}

/** Releases a namespace with a changed value, list and base, and a value that only prod has. */
async function seed(namespace: string): Promise<void> {
  await api.createNamespace(app, { name: namespace });
  await release('dev', namespace, { content: 'retries: 5\nhosts: [a, b, c]\n', extends: ['shop/base'] });
  await release('prod', namespace, { content: 'retries: 3 # agreed\nhosts: [a, c]\nreplicas: 9\n' });
}

const prod = (namespace: string) => ({ env: 'prod', app, namespace });

async function config(line: string): Promise<{ readonly code: number | string; readonly text: string }> {
  const { code, stdout, stderr } = await fixture.config(...line.split(' '));
  return { code, text: stderr.replace(/^environment: .*\n/, '') + stdout.toString() };
}

beforeAll(async () => {
  await api.createApp({ name: app });
  await api.createNamespace(app, { name: 'base' });
  for (const env of ['dev', 'prod']) {
    await api.createEnv({ name: env });
    await release(env, 'base', { content: 'timeout: 5s\n' });
  }
});

describe('conclave config compare and promote', () => {
  beforeAll(async () => {
    await seed('cli');
    await api.editDraft({ ...prod('cli'), env: 'dev' }, { set: { retries: 99 } });
    await api.editDraft(prod('cli'), { set: { retries: 4, owner: 'bob' } });
  });

  it('compares releases and marks drafts', async () => {
    expect((await config('compare shop/cli --with prod')).text.split('\n')).toEqual([
      '--- prod  release 1, yaml; draft with 2 changes by Bob',
      '+++ dev  release 1, yaml; draft with 1 change by Bob',
      '  ~ retries  3 → 5  [unreleased change in dev]  [conflicts with the prod draft]',
      '  ~ hosts',
      '        "a"',
      '      + "b"',
      '        "c"',
      '  - replicas  9',
      '  ~ extends  none → shop/base',
      '',
    ]);
  });

  it.each([
    ['--to prod', 3, /last saved by Bob.*'retries'; nothing was promoted.*--overwrite/],
    ['--to prod --overwrite --dry-run', 0, /^would promote/],
    ['--to prdo', 2, /no environment 'prdo'; choose one of: dev, prod/],
    ['--to dev', 2, /two different environments/],
  ])('saves nothing with %s', async (flags, code, text) => {
    const before = await api.namespace(prod('cli'));
    expect(await config(`promote shop/cli ${flags}`)).toEqual({
      code,
      text: expect.stringMatching(text) as string,
    });
    expect(await api.namespace(prod('cli'))).toEqual(before);
  });

  it('promotes a selection, then everything, then nothing', async () => {
    await config('promote shop/cli hosts --to prod');
    expect((await config('diff shop/cli --env prod')).text).toMatch(/3 → 4[^]*hosts.*Ann.*\n.*"a"\n +\+ "b"/);
    const { text } = await config('promote shop/cli --to prod --overwrite');
    expect(text).toMatch(/skipped {2}replicas.*--prune.*\nthe draft also changes: owner/);
    const state = await api.namespace(prod('cli'));
    expect(state).toMatchObject({ current: { release: '1' }, draft: { extends: ['shop/base'] } });
    expect(state.draft?.content).toMatch(
      /^retries: 5 # agreed\nhosts: \[a, "b", c\]\nreplicas: 9\nowner: bob/,
    );
    expect((await config('promote shop/cli --to prod')).text).toMatch(/^unchanged/);
    expect(await api.namespace(prod('cli'))).toEqual(state);
  });

  it('promotes text to an environment without a release', async () => {
    await api.createNamespace(app, { name: 'banner', format: 'text' });
    await release('dev', 'banner', { content: 'one\n\u001b[2Jtwo\n' });
    expect((await config('promote shop/banner --to prod')).text).toMatch(/\+ one\n +\+ \\u001b\[2Jtwo\n/);
    expect((await api.namespace(prod('banner'))).draft?.content).toBe('one\n\u001b[2Jtwo\n');
  });
});

it('rejects a plan when the target draft changed after it was read', async () => {
  await seed('race');
  const plan = planPromotion(await readEnvironments(api, { ...prod('race'), env: 'dev' }, 'prod'));
  await api.editDraft(prod('race'), { set: { retries: 4 } });
  await expect(applyPromotion(api, plan)).rejects.toMatchObject({ code: 'conflict' });
});

describe('with authentication', () => {
  beforeAll(async () => {
    await seed('web');
    await fixture.enableAuthentication({
      viewer: ['config:viewer:*/shop/*'],
      developer: ['config:editor:dev/shop/*'],
    });
  });

  it.each([
    ['viewer', /config:editor:prod/],
    ['developer', /config:viewer:prod/],
  ])('the CLI names the role that a %s lacks', async (user, role) => {
    const result = await config(`promote shop/web --to prod --user ${user}:${password}`);
    expect(result).toEqual({ code: 1, text: expect.stringMatching(role) as string });
  });
});
