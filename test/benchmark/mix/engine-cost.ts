import { mkdtempSync, rmSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { joined, type Pieces } from '@conclave/protocol';
import { createEngine, type Engine } from '../../../apps/server/src/engine/engine.js';
import { type RequestCaller } from '../../../apps/server/src/engine/requests/method.js';
import { NoPeers } from '../../../apps/server/src/engine/replica/peer-transport.js';
import { createJsonLogger } from '../../../apps/server/src/logging/server-logger.js';
import { MetricRegistry } from '../../../apps/server/src/metrics/registry.js';
import { optionsFrom } from '../../../apps/server/src/options/server-options.js';
import { engineOptionsOf } from '../../../apps/server/src/start/engine-settings.js';
import { openDiskHome } from '../../../apps/server/src/start/member-home.js';
import { optionsDisk } from '../../../apps/server/src/start/options-disk.js';
import { type CpuProfile, selfTimes } from '../profile.js';
import { prepare } from './mix.js';
import { type MixShape, mixShapes } from './shapes.js';

/** What one request costs the engine, without the network. */
export interface EngineCost {
  readonly name: string;
  /** CPU time of all threads per request, the least of several rounds. */
  readonly microseconds: number;
  /** The functions that take most of it, with their shares. */
  readonly top: readonly string[];
}

/** The answer stays in pieces, as it does on its way to a socket. */
type EngineCall = (path: string, message: Uint8Array) => Promise<Pieces>;

const lanes = 50;
const roundMs = 300;
const rounds = 5;
const topShown = 3;
/** `dispatch` is how the profiler itself is called. */
const notWork = ['(idle)', '(program)', '(root)', 'dispatch'];

/** Measures the requests of the mix in an engine of this process, with its data on the disk. */
export async function measureEngineCost(nameContains: string): Promise<EngineCost[]> {
  const directory = mkdtempSync(join(tmpdir(), 'bench-engine-'));
  const { engine, close } = await startEngine(directory);
  try {
    const call = callOf(engine);
    const shapes = mixShapes(await prepare((path, message) => call(path, message).then(joined)));
    const unary = shapes.filter(({ name, path, connections }) => {
      return (
        connections === undefined && name.includes(nameContains) && engine.methods.get(path)?.kind === 'unary'
      );
    });
    const costs: EngineCost[] = [];
    for (const shape of unary) costs.push(await costOf(call, shape));
    return costs;
  } finally {
    await close();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function startEngine(dataDir: string): Promise<{ engine: Engine; close(): Promise<void> }> {
  const logger = createJsonLogger(
    'fatal',
    { write: () => undefined, flush: () => Promise.resolve() },
    Date.now,
  );
  const texts = { dataDir, listenPeerUrls: '', center: 'off', quotaBackendBytes: '8589934592' };
  const { options } = optionsFrom(texts, optionsDisk);
  const { platform, membership, storage } = await openDiskHome(options, {
    logger,
    registry: new MetricRegistry(),
    // The member is alone.
    peerTls: () => ({}),
  });
  const settings = { ...engineOptionsOf(options, membership, []), ...storage };
  const engine = await createEngine(settings, platform, new NoPeers());
  await engine.ready;
  const close = async (): Promise<void> => {
    await engine.close();
    await platform.close();
  };
  return { engine, close };
}

function callOf(engine: Engine): EngineCall {
  return (path, message) =>
    new Promise((resolve, reject) => {
      const method = engine.methods.get(path);
      if (method?.kind !== 'unary') return reject(new Error(`${path} is no unary method`));
      const caller: RequestCaller = { token: undefined, requireLeader: false, onCancel: undefined };
      method.call(message, caller, (error, response) => {
        if (error !== undefined || response === undefined) reject(new Error(error?.message));
        else resolve(response);
      });
    });
}

async function costOf(call: EngineCall, shape: MixShape): Promise<EngineCost> {
  const session = new Session();
  session.connect();
  await run(call, shape);
  const costs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const before = process.cpuUsage();
    const requests = await run(call, shape);
    const { user, system } = process.cpuUsage(before);
    costs.push((user + system) / requests);
  }
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  await run(call, shape);
  const { profile } = await session.post('Profiler.stop');
  session.disconnect();
  return { name: shape.name, microseconds: Math.min(...costs), top: topOf(profile as CpuProfile) };
}

/** Sends a request again and again for a while. Returns how often. */
async function run(call: EngineCall, { path, message }: MixShape): Promise<number> {
  const end = performance.now() + roundMs;
  let requests = 0;
  const lane = async (): Promise<void> => {
    while (performance.now() < end) {
      await call(path, message);
      requests++;
      await new Promise(setImmediate);
    }
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  return requests;
}

function topOf(profile: CpuProfile): string[] {
  const times = [...selfTimes(profile)].filter(([name]) => !notWork.includes(name));
  const busy = times.reduce((sum, [, time]) => sum + time, 0);
  const top = times.sort(([, a], [, b]) => b - a).slice(0, topShown);
  return top.map(([name, time]) => `${name || '(native code)'} ${((100 * time) / busy).toFixed(0)} %`);
}
