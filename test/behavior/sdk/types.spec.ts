// Every writer of a value against every reader. Each pair of a writer and a sample has its own variable.
import { join } from 'node:path';
import { configClass } from '@conclave/client';
import { ConclaveModule, ConfigClass, ConfigKey } from '@conclave/client/nest';
import { type ConfigValue } from '@conclave/config-model';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { NestFactory } from '@nestjs/core';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { useSamples } from '../../docs/samples.js';
import { loadSample } from '../../e2e/sdk/page-files.js';
import { conclaveProgram } from '../../members/member-process.js';
import { useFixture } from '../behavior-fixture.js';
import { jsonOfNode, preloadModule } from './child-process.js';

const manual = await useSamples('nest-types');
const fixture = useFixture();

interface Sample {
  /** What the user types. */
  readonly text: string;
  /** What a reader gets that declares the type of this value. */
  readonly value: boolean | number | string;
  /** What the text means as JSON. Default: the text. */
  readonly json?: boolean | number;
}

const samples: readonly Sample[] = [
  { text: 'true', value: true, json: true },
  { text: 'false', value: false, json: false },
  { text: '1', value: true, json: 1 },
  { text: '0', value: false, json: 0 },
  { text: 'Yes', value: true },
  { text: 'off', value: false },
  { text: '8080', value: 8080, json: 8080 },
  { text: '1.50', value: 1.5 },
  { text: '0x10', value: 16 },
  { text: '12345', value: '12345', json: 12345 },
  { text: 'true', value: 'true', json: true },
  { text: '007', value: '007' },
];

/** Whether each writer stores text, or the JSON value if there is one. */
const writers = {
  IMPORT: 'text',
  SET: 'text',
  SET_INHERITED: 'text',
  SET_QUOTED: 'text',
  SET_NEW: 'json',
  CONSOLE: 'text',
  CONSOLE_NEW: 'json',
  OVERRIDE_TEXT: 'text',
  OVERRIDE_JSON: 'json',
  PROCESS: 'text',
} as const;
type Writer = keyof typeof writers;

interface Cell extends Sample {
  readonly writer: Writer;
  readonly name: string;
  readonly stored: ConfigValue;
}

const cells = (Object.keys(writers) as Writer[]).flatMap((writer) =>
  samples.map((sample, at): Cell => {
    const stored = writers[writer] === 'json' ? (sample.json ?? sample.text) : sample.text;
    return { ...sample, writer, name: `${writer}_${at}`, stored };
  }),
);
const cellsOf = (...selected: Writer[]): Cell[] => cells.filter(({ writer }) => selected.includes(writer));
const byName = <T>(some: readonly Cell[], pick: (cell: Cell) => T): Record<string, T> =>
  Object.fromEntries(some.map((cell) => [cell.name, pick(cell)]));
const assignments = (some: readonly Cell[], pick: (cell: Cell) => string): string[] =>
  some.map((cell) => `${cell.name}=${pick(cell)}`);

const overridden = cellsOf('OVERRIDE_TEXT', 'OVERRIDE_JSON');
const environment = byName(cellsOf('PROCESS'), ({ text }) => text);
const id = { env: 'dev', app: 'shop', namespace: 'env' };
let folder = '';
let overrideFile = '';

/** The function with which the console's table turns an input into a value. The console is another TypeScript project. */
async function consoleConversion(): Promise<(text: string, before?: ConfigValue) => ConfigValue> {
  const path = join(import.meta.dirname, '../../../apps/console/src/parts/value-text.ts');
  return ((await import(path)) as { valueOf: (text: string, before?: ConfigValue) => ConfigValue }).valueOf;
}

beforeAll(async () => {
  const imported = [
    ...assignments(cellsOf('IMPORT'), ({ text }) => text),
    ...assignments([...cellsOf('SET', 'SET_QUOTED', 'CONSOLE'), ...overridden], () => 'before'),
  ];
  folder = fixture.folder({
    'source/.env': imported.join('\n'),
    '.env.example': assignments(cells, () => '').join('\n'),
    'overrides.json': JSON.stringify({
      version: 1,
      entries: { env: byName(overridden, ({ stored }) => stored) },
    }),
    'print.js': 'console.log(JSON.stringify(process.env));',
  });
  overrideFile = join(folder, 'overrides.json');
  await fixture.run(`config import ${join(folder, 'source/.env')} --app shop --create`);
  await fixture.publish(
    { ...id, namespace: 'base' },
    ...assignments(cellsOf('SET_INHERITED'), () => 'before'),
  );
  await fixture.run('config extend shop/env shop/base');
  const typed = [
    ...assignments(cellsOf('SET', 'SET_INHERITED', 'SET_NEW'), ({ text }) => text),
    ...assignments(cellsOf('SET_QUOTED'), ({ text }) => JSON.stringify(text)),
  ];
  await fixture.run(`config set shop/env ${typed.join(' ')}`);
  const valueOf = await consoleConversion();
  const set = byName(cellsOf('CONSOLE', 'CONSOLE_NEW'), ({ writer, text }) =>
    valueOf(text, writer === 'CONSOLE' ? 'before' : undefined),
  );
  await fixture.api.editDraft(id, { set });
  await fixture.run('config release shop/env');
});

it('a config class gets the declared type', async () => {
  class Settings {}
  for (const { name, value } of cells) {
    Reflect.defineMetadata('design:type', value.constructor, Settings.prototype, name);
    ConfigKey(name, { env: name })(Settings.prototype, name);
  }
  ConfigClass({ namespace: 'env' })(Settings);
  const ref = await fixture
    .instance({ app: 'shop', env: 'dev', overrideFile, environment })
    .config.ref(Settings);
  expect({ ...ref.value }).toEqual(byName(cells, ({ value }) => value));
});

it('the class of docs/guides/nest.md gets the values in its comments', async () => {
  const sample = manual.take('class Settings').code;
  const { Settings } = await loadSample<{ Settings: new () => object }>(sample);
  const till = { ...id, app: 'till' };
  // The defaults equal two of the results, so the first release shows that the class reads each key.
  await fixture.publish(till, 'CHARGE_CARDS=on', 'POOL_SIZE="20"', 'BRANCH=next');
  const ref = await fixture.instance({ app: 'till' }).config.ref(Settings);
  expect({ ...ref.value }).toEqual({ chargeCards: true, poolSize: 20, branch: 'next' });
  await fixture.api.editDraft(till, { set: { CHARGE_CARDS: 'off', POOL_SIZE: '', BRANCH: 2027 } });
  await fixture.run('config release till/env');
  await expect.poll(() => ({ ...ref.value })).toEqual({ chargeCards: false, poolSize: 10, branch: '2027' });
});

it('a schema gets the stored value', async () => {
  const Settings = configClass({
    name: 'Settings',
    namespace: 'env',
    properties: byName(cells, ({ name }) => ({ env: name })),
    schema: z.record(z.string(), z.unknown()),
  });
  const ref = await fixture
    .instance({ app: 'shop', env: 'dev', overrideFile, environment })
    .config.ref(Settings);
  expect(ref.value).toEqual(byName(cells, ({ stored }) => stored));
});

it.each([
  ['the type of the startup value for a live variable', true],
  ['the stored value for another key', false],
])('ConfigService gets %s', async (_, isLive) => {
  for (const [name, text] of Object.entries(environment)) vi.stubEnv(name, text);
  onTestFinished(() => void vi.unstubAllEnvs());
  const live = isLive ? cells.filter(({ writer }) => writer !== 'PROCESS') : [];
  const startup = byName(
    live,
    ({ value }) => ({ boolean: !value, number: -1, string: 'own' })[typeof value as 'string'],
  );
  const imports = [
    ConfigModule.forRoot({ ignoreEnvFile: true, load: [() => startup] }),
    ConclaveModule.forRoot({
      ...{
        endpoints: [fixture.member.address],
        app: 'shop',
        env: 'dev',
        overrideFile,
        cache: false,
        report: false,
      },
      start: { timeout: '60s' },
      configService: { namespaces: ['env'] },
      ...(isLive && { liveVariables: live.map(({ name }) => name) }),
    }),
  ];
  const application = await NestFactory.createApplicationContext(
    { module: class {}, imports },
    { logger: false, abortOnError: false },
  );
  onTestFinished(() => application.close());
  const config = application.get(ConfigService);
  expect(byName(cells, ({ name }): unknown => config.get(name))).toEqual(
    byName(cells, (cell) => (live.includes(cell) ? cell.value : cell.stored)),
  );
});

it.each([
  ['the preload', ['--import', preloadModule('register.js')]],
  ['conclave run', [conclaveProgram, 'run', '--start-timeout=60s', '--', process.execPath]],
])(
  '%s delivers the text as it was typed, and reads no override file',
  async (_, words) => {
    const CONCLAVE_URL = `conclave://${fixture.member.address}?env=dev&app=shop`;
    expect(await jsonOfNode(folder, [...words, 'print.js'], { ...environment, CONCLAVE_URL })).toMatchObject(
      byName(cells, (cell) => (overridden.includes(cell) ? 'before' : cell.text)),
    );
  },
  120_000,
);
