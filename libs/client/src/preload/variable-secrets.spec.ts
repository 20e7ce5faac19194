import { instanceKey, parseConnectionUrl } from '@conclave/config-model';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { configClass } from '../config/model/config-class.js';
import { sealSecret } from '../config/model/secret-keys.js';
import { FakeCenter } from '../config/testing/fake-center.js';
import { firstDocuments } from './application.js';
import { checkEnvironment } from './deploy-check.js';
import { type Environment } from '../process/marks.js';
import { planOf } from '../process/process-plan.js';
import { redactedViolations, schemaIn } from './schema.js';
import { type PreloadPlan, Variables } from './variables.js';

const key = Buffer.alloc(32, 7);
const password = 'Zq7wK2pX';
// It shares words with the unrelated violation.
const secret = `postgre://must:${password}@number/port`;
const unrelated = 'port: must be a number';
const quotes = (value: unknown): string[] => {
  const text = String(value);
  return [text, text.slice(10, 22), Buffer.from(text).toString('base64')];
};
const leaks = new RegExp(`Zq7w|${quotes(secret)[2]}`);

/** Sets the variables of this process, as the preload does. */
async function preloaded() {
  const center = new FakeCenter();
  const sealed = sealSecret(
    'k1',
    key,
    { id: { env: 'dev', app: 'shop', namespace: 'env' }, path: 'DB' },
    secret,
  );
  center.publish({ env: { content: `DB: "${sealed}"\nport: x` }, main: { content: 'port: x' } });
  const url = parseConnectionUrl('conclave://localhost?app=shop&env=dev&vars=DB,port');
  const plan = planOf('preload', { url, read: () => undefined }) as PreloadPlan;
  const environment: Environment = {};
  const schema = (all: Environment) =>
    Promise.resolve([unrelated, ...quotes(all['DB']).map((text) => `DB: ${text}`)]);
  const variables = new Variables(plan, {
    environment,
    root: '/',
    fileValues: {},
    loadSchema: () => Promise.resolve(schema),
    warn() {},
  });
  const client = center.client({ secretKeys: { k1: key } });
  client.config.document$('env').subscribe();
  const documents = await firstDocuments(client, plan);
  await variables.apply(documents);
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  return { center, environment, violations: await variables.validate(documents) };
}

function expectRedacted(text: string): void {
  expect(text).toContain(unrelated);
  expect(text).not.toMatch(leaks);
}

it('keeps a preloaded secret out of the violations of a schema', async () => {
  expectRedacted((await preloaded()).violations.join('\n'));
});

it.each([
  ['a variable', { env: 'DB' }, undefined],
  ["the application's own configuration", {}, secret],
])('keeps a secret that a class reads from %s out of its error and its report', async (_, url, own) => {
  const { center, environment } = await preloaded();
  const moduleValues = (path: string) => (path === 'url' ? own : undefined);
  const { config } = center.client({ environment, moduleValues, report: true });
  const Db = configClass({
    name: 'Db',
    namespace: 'main',
    properties: { url, port: {} },
    validate: (value) => ({
      violations: [unrelated, ...quotes(value['url']).map((text) => `url: ${text}`)],
    }),
  });
  expectRedacted(await config.ref(Db).then(String, String));
  await center.clock.advance(10_000);
  const report = await center.world
    .client()
    .kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
  expectRedacted(report!.text);
});

it('keeps it out of validators and health checks of a client that has not decrypted it', async () => {
  const { center } = await preloaded();
  const { config } = center.client({ report: true });
  config.addValidator(() => [`invalid ${secret}`]);
  config.addHealthCheck(() => ({ healthy: false, reason: `wrong password ${password}` }));
  config.document$('main').subscribe({ error() {} });
  await center.clock.advance(10_000);
  const report = await center.world
    .client()
    .kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
  expect(report!.text).toContain('invalid [secret]');
  expect(report!.text).not.toMatch(leaks);
});

it.each([true, false])(
  'keeps it out of conclave-check --from-env (listed as secret: %s)',
  async (isListed) => {
    await preloaded();
    if (!isListed) vi.stubEnv('CONCLAVE_SECRET_VARIABLES', undefined);
    const folder = mkdtempSync(join(tmpdir(), 'conclave-schema-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const issues = `[{ message: '${unrelated}' }, { message: 'invalid ' + btoa(DB) }]`;
    writeFileSync(
      join(folder, 'schema.mjs'),
      `export function validate({ DB }) { throw { issues: ${issues} }; }`,
    );
    const violations: string[] = [];
    for await (const result of checkEnvironment(join(folder, 'schema.mjs')))
      violations.push(...result.violations);
    expectRedacted(violations.join('\n'));
  },
);

it.each<[string, (url: URL) => string, RegExp]>([
  ['a missing variable', () => 'APP_SECRET must be set', /^APP_SECRET must be set$/],
  ['a reason that resembles the URL', () => 'MAIL must be postmark', /^MAIL must be postmark$/],
  ['a reason without the quoted URL', (url) => `DB: ${url.href} needs TLS`, /^DB: \[secret\] needs TLS$/],
  [
    'the missing variable of a hidden message',
    (url) => `APP_SECRET: ${url.password}`,
    /^APP_SECRET: is invalid \(/,
  ],
  [
    'no part of the URL as a variable',
    (url) => `BAD_${url.password.toUpperCase()}`,
    /^the configuration is invalid \(/,
  ],
])('reports %s when a validator parses a secret URL', async (_, messageOf, expected) => {
  const validate = ({ DB = '' }: Environment): never => {
    const url = new URL(DB);
    throw new Error(url.protocol === 'postgre:' ? messageOf(url) : 'DB has the wrong scheme');
  };
  const violations = await redactedViolations(schemaIn({ validate }), { DB: secret, MAIL: 'x' }, ['DB']);
  expect(violations).toEqual([expect.stringMatching(expected)]);
});
