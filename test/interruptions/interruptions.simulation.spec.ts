import { readFileSync } from 'node:fs';
import { type ConclaveClient, configClass, createClient, op, TransportError } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { filter, map, NEVER, startWith, take } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { describeFailure, signatureOf, violationsOf } from './check.js';
import { generateScenario } from './scenario.js';
import { startSimulatedSite } from './sites/simulated-site.js';
import { type Sdk } from './sites/site.js';
import { observableNames } from './subscribers/catalog.js';

const sdk: Sdk = { configClass, createClient, op, TransportError, fakeConclave };

const firstSeed = Number(process.env['CONCLAVE_SEED'] ?? 1);
const seeds = process.env['CONCLAVE_FULL'] === '1' ? 2_000 : 80;
const seedsPerTest = 10;

const plantedBugs: readonly (readonly [string, string, (client: ConclaveClient) => void])[] = [
  [
    'a watch that drops the difference after a compaction',
    'catches up: watch.events()',
    ({ watch }) => {
      const events = watch.events.bind(watch);
      watch.events = (...given) => events(...given).pipe(filter(({ cause }) => cause !== 'resync'));
    },
  ],
  [
    'a state that names no changed keys',
    'shows the store: watch.state()',
    ({ watch }) => {
      const state = watch.state.bind(watch);
      watch.state = (...given) => state(...given).pipe(map((view) => ({ ...view, changed: new Set() })));
    },
  ],
  [
    'a value that completes early',
    'ends as documented: config.value$()',
    ({ config }) => {
      const value$ = config.value$.bind(config);
      config.value$ = (...given) => value$(...given).pipe(take(1));
    },
  ],
  [
    'a connection that is never suspended',
    'connected means working: client.connection$',
    (client) => Object.assign(client, { connection$: NEVER.pipe(startWith({ kind: 'connected' })) }),
  ],
];

describe('generated interruptions', () => {
  const batches = Array.from({ length: seeds / seedsPerTest }, (_, at) => firstSeed + at * seedsPerTest);

  it('cover every Observable of the reference', () => {
    const page = readFileSync(new URL('../../docs/reference/sdk.md', import.meta.url), 'utf8');
    const [table] = /^\| Observable \|[^]*?\n\n/m.exec(page)!;
    expect(observableNames).toEqual([...table.matchAll(/^\| `(\S+)` \|/gm)].map(([, name]) => name));
  });

  it.each(batches)(`P24 P26 P27 keep every rule for ${seedsPerTest} seeds from %d`, async (first) => {
    for (let seed = first; seed < first + seedsPerTest; seed += 1) {
      const scenario = generateScenario(seed);
      const violations = await violationsOf(sdk, startSimulatedSite, scenario);
      expect(violations, describeFailure(scenario, violations)).toEqual([]);
    }
  });

  it('show no namespace over an outdated base when a denial follows a reconnection', async () => {
    expect(await violationsOf(sdk, startSimulatedSite, generateScenario(71_467))).toEqual([]);
  });

  it('keep no release that was still waiting for its base when the store was replaced', async () => {
    expect(await violationsOf(sdk, startSimulatedSite, generateScenario(167))).toEqual([]);
  });

  it('show the leader of a replaced store, although it has the key and the revision of the former one', async () => {
    expect(await violationsOf(sdk, startSimulatedSite, generateScenario(91_263))).toEqual([]);
  });

  it.each(plantedBugs)('show %s', async (_, signature, plant) => {
    const planted: Sdk = {
      ...sdk,
      createClient: (options) => {
        const client = createClient(options);
        plant(client);
        return client;
      },
    };
    const found: string[] = [];
    for (let seed = 1; seed <= 30 && !found.includes(signature); seed += 1)
      found.push(
        ...(await violationsOf(planted, startSimulatedSite, generateScenario(seed))).map(signatureOf),
      );
    expect(found).toContain(signature);
  });
});
