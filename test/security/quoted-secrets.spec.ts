import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, repositoryRoot } from '../members/member-process.js';
import { accepted } from './quoting/quote.js';
import { media, SecretSearch } from './secret-search.js';

const secret = 'Zq7wK2pXv9Lm4TbY6d';
/** It is released as cleartext, so the search must find it. */
const decoy = 'Gx5uW1fNs8Jy3VkQ0e';

const patience = { timeout: 90_000, interval: 300 };
const env = 'dev';
const main = { env, app: 'shop', namespace: 'main' };
const variables = { ...main, namespace: 'env' };
const documents = [main, variables].map(({ app, namespace }) => ({ app, namespace }));

const programOf = (name: string): string => join(repositoryRoot, `test/dist/security/quoting/${name}.js`);
const schemaOf = (name: string): string => `${programOf('schemas')}#${name}`;
const preload = ['--import', join(repositoryRoot, 'libs/client/dist/preload/register.js')];
const conclaveCheck = join(repositoryRoot, 'libs/client/dist/preload/conclave-check.js');
const idle = ['-e', 'setInterval(() => {}, 60_000)'];

/** By instance, the kind of validator that it runs. */
const classes = {
  Decorated: 'class-validator',
  WithSchema: 'standard-schema',
  Returning: 'validate-returns',
  Throwing: 'validate-throws',
  Parsing: 'parse',
};
const hooks = ['hook-returns', 'hook-throws'];
const healthChecks = ['health-returns', 'health-throws'];
const sdkInstances = [...Object.keys(classes), ...hooks, ...healthChecks];

it('no validator or check reveals a secret that it quotes', { timeout: 400_000 }, async () => {
  const search = await SecretSearch.start();
  onTestFinished(() => search.end());
  await setUp(search);
  await startInstances(search);
  await rejectInPreflight(search);
  await rejectInRollout(search);
  await rejectRelease(search);
  await rejectAtStart(search);
  await rejectInDeployCheck(search);
  await rejectInCenter(search);
  await readEverything(search);
  expect(search.find(secret)).toEqual([]);

  await releaseDecoy(search);
  const found = () => [...new Set(search.find(decoy).map(({ medium }) => medium))].sort();
  await expect.poll(found, { ...patience, interval: 500 }).toEqual([...media].sort());
  await search.stopProcesses();
  await search.fixture.member.stop();
  expect(search.find(secret)).toEqual([]);
});

async function setUp({ center, receiver, fixture, environment }: SecretSearch): Promise<void> {
  await center.createEnv({ name: env });
  await center.createApp({ name: 'shop' });
  for (const { namespace } of documents) await center.createNamespace('shop', { name: namespace });
  await center.editDraft(main, { set: { password: accepted }, encrypt: ['password'] });
  await center.editDraft(variables, { set: { DB_PASSWORD: accepted }, encrypt: ['DB_PASSWORD'] });
  await center.release({ env, documents });
  await center.webhooks.create({ name: 'all', url: receiver.url });
  const { value: key } = await center.secrets.revealAppKey({ app: 'shop', env });
  const query = `env=${env}&app=shop&namespaces=shop/env&vars=DB_PASSWORD&key=${key}`;
  environment['CONCLAVE_URL'] = `conclave://${fixture.member.address}?${query}`;
}

async function startInstances(search: SecretSearch): Promise<void> {
  void search.node('logs', 'sdk', [programOf('application'), ...sdkInstances]);
  void search.node('logs', 'preload', [...preload, ...idle], { CONCLAVE_SCHEMA: schemaOf('joi') });
  const check = `echo "$DB_PASSWORD"; node ${conclaveCheck} --from-env --schema '${schemaOf('validate')}'`;
  const flags = ['--instance-id=run', '--start-timeout=60s', '--restart', '--check', check];
  void search.node('logs', 'run', [conclaveProgram, 'run', ...flags, '--', 'node', ...idle]);
  const applied = async (name: typeof main) => (await search.center.progress(name)).applied;
  await expect.poll(() => applied(main), patience).toBe(sdkInstances.length);
  await expect.poll(() => applied(variables), patience).toBe(2);
}

async function expectQuotes(search: SecretSearch, role: string, kinds: readonly string[]): Promise<void> {
  const expected = kinds.map((kind) => `${role} ${kind}`);
  await expect.poll(() => search.quotersOf(secret), patience).toEqual(expect.arrayContaining(expected));
}

async function rejectInPreflight(search: SecretSearch): Promise<void> {
  expect(await search.configProcess('set shop/main --secret password', secret)).toMatchObject({ code: 0 });
  await search.center.editDraft(variables, { set: { DB_PASSWORD: secret } });
  // A slow instance can miss the deadline of one preflight.
  const rejections = async () => {
    const { preflight } = await search.center.release({ env, documents, dryRun: true });
    return preflight?.groups.filter(({ state }) => state === 'rejected').length;
  };
  await expect
    .poll(rejections, patience)
    .toBeGreaterThanOrEqual(Object.keys(classes).length + hooks.length + 1);
  await expectQuotes(search, 'sdk', [...Object.values(classes), ...hooks]);
  await expectQuotes(search, 'preload', ['joi']);
  const printed = async () => (await search.config('check shop/main')).text;
  await expect.poll(printed, patience).toContain('rejects [secret]');
}

async function rejectInRollout(search: SecretSearch): Promise<void> {
  const { code, text } = await search.config('release shop/main --rollout 100% --wait --override-check test');
  expect(code, text).toBe(5);
  expect(text).toContain('rejected the change');
  const types = () => search.receiver.messages.map(({ payload }) => payload.type);
  await expect.poll(types, patience).toContain('rollout.aborted');
  await expect.poll(async () => (await search.center.namespace(main)).draft, patience).not.toBeNull();
}

async function rejectRelease(search: SecretSearch): Promise<void> {
  const { center } = search;
  await center.release({ env, documents, includeAborted: true, preflight: { override: 'test' } });
  // The instances whose health checks quote the secret count as rejected too, once they have failed.
  const rejected = (name: typeof main) =>
    center.progress(name).then((each) => each.rejected - (each.failed ?? 0));
  await expect.poll(() => rejected(main), patience).toBe(sdkInstances.length - healthChecks.length);
  await expect.poll(() => rejected(variables), patience).toBe(2);
  await expectQuotes(search, 'sdk', healthChecks);
  await expectQuotes(search, 'run', ['function']);
  const listed = async () => JSON.stringify(await center.instances(env));
  await expect.poll(listed, patience).toContain('health-returns rejects [secret]');
}

async function rejectAtStart(search: SecretSearch): Promise<void> {
  const fresh = (name: string) => ({ XDG_CACHE_HOME: join(search.folder, 'cache', name) });
  const application = [...preload, programOf('application'), 'FromVariable', 'Converted'];
  void search.node('logs', 'preloaded-class', application, fresh('class'));
  const failed = await search.node('logs', 'start', [...preload, ...idle], {
    ...fresh('start'),
    CONCLAVE_SCHEMA: schemaOf('zod'),
  });
  expect(failed.code, failed.text).toBe(1);
  await expectQuotes(search, 'start', ['zod']);
  await expectQuotes(search, 'preloaded-class', ['variable']);
  const listed = async () => JSON.stringify(await search.center.instances(env));
  await expect.poll(listed, patience).toContain('variable rejects [secret]');
  await expect.poll(listed, patience).toContain('Converted: port');
}

/** `conclave run` has used the remaining mode, `--from-env`. */
async function rejectInDeployCheck(search: SecretSearch): Promise<void> {
  const checks = [
    { args: ['--schema', schemaOf('joi')], kinds: ['joi'], code: 1 },
    { args: [programOf('classes')], kinds: [...Object.values(classes), 'variable'], code: 1 },
    { args: [programOf('failing-module')], kinds: ['module'], code: 2 },
  ];
  for (const { args, kinds, code } of checks) {
    const result = await search.node('commands', 'check', [conclaveCheck, ...args]);
    expect(result.code, result.text).toBe(code);
    await expectQuotes(search, 'check', kinds);
  }
}

/** The center and the CLI see cleartext only in a request, so their parsers and rules get it there. */
async function rejectInCenter(search: SecretSearch): Promise<void> {
  const { center, folder } = search;
  const invalid = { code: 'invalid' };
  const texts = [
    ['yaml', `password: "${secret}`],
    ['yaml', `password: *${secret}`],
    ['yaml', `password: |${secret}`],
    ['json', `{"password": ${secret}}`],
  ] as const;
  for (const [format, content] of texts) {
    const saving = center.saveDraft(main, { format, content, encrypt: ['password'], seen: '0' });
    await expect(saving, content).rejects.toMatchObject(invalid);
  }
  // The schema of the request, and a rule for drafts.
  const list = { path: 'password', value: [secret] as never };
  await expect(center.secrets.set(main, [list])).rejects.toMatchObject(invalid);
  const draft = { content: `password: ${secret}`, encrypt: ['password', 'missing'], seen: '0' };
  await expect(center.saveDraft(main, draft)).rejects.toMatchObject(invalid);
  mkdirSync(join(folder, 'files'));
  for (const [at, [format, content]] of texts.entries())
    writeFileSync(join(folder, `files/file-${at}.${format}`), content);
  const { code, text } = await search.configProcess('import files --app shop --create');
  expect(code, text).toBe(2);
  expect(text).toContain(`fix ${texts.length} rejected files`);
}

async function readEverything(search: SecretSearch): Promise<void> {
  const [app, ns] = [`/envs/${env}/apps/shop`, `/envs/${env}/apps/shop/namespaces/main`];
  const [{ id }] = await search.center.rollouts.list(env);
  const paths = [
    ...['', '/effective', '/progress', '/releases', '/releases/2', '/declared', '/verdict'].map(
      (path) => ns + path,
    ),
    ...['/instances', '/activity', '/audit', '/rollouts', '/status'].map((path) => `${path}?env=${env}`),
    ...sdkInstances.map((name) => `${app}/explain/instance?instance=${name}`),
    `${app}/explain/key?path=password`,
    `${app}/timeline`,
    `/envs/${env}/timeline`,
    `/envs/${env}/rollouts/${id}`,
  ];
  for (const path of paths)
    expect((await search.fetch(`${search.fixture.url}/api/v1${path}`)).status, path).toBe(200);
  const commands = ['instances shop', 'timeline shop', 'explain shop Decorated'];
  for (const { code, text } of await Promise.all(commands.map((words) => search.config(words))))
    expect(code, text).toBe(0);
}

/** The decoy takes the secret's paths. Webhooks contain no values, so it is also the author's name. */
async function releaseDecoy(search: SecretSearch): Promise<void> {
  await search.center.editDraft(main, { set: { password: decoy }, cleartext: true });
  const { code, text } = await search.config('release shop/main --override-check test', decoy);
  expect(code, text).toBe(0);
}
