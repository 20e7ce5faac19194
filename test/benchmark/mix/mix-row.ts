import { h2load } from '../h2load.js';
import { type Effort } from '../requests.js';
import { type MixTarget } from './mix-target.js';
import { type MixShape, mixShapes, type Prepared } from './shapes.js';
import { runVaried, type VariedLoad, variedLoads } from './varied-load.js';

/** One row of the mix. `run` sends its requests for one round, and returns how many were answered in a second. */
export interface MixRow {
  readonly name: string;
  readonly floor: number;
  run(target: MixTarget, effort: Effort): Promise<number>;
}

/** A part of the rows' names, or a list of whole names. */
export type RowSelection = string | readonly string[];

/** Requests of this size fill gigabytes within seconds, so their rounds are short. */
const bulkyBytes = 10_000;

/**
 * The rows for one store. Requests that are always the same come from h2load. Those that vary come from this process, over
 * 4 connections. Reads come first, because writes slow down the reads of etcd, and large writes last.
 */
export function mixRows(prepared: Prepared, selection: RowSelection): MixRow[] {
  const shapes = mixShapes(prepared);
  const reads = shapes.filter(({ path }) => path.endsWith('/Range'));
  const bulky = shapes.filter(isBulky);
  const others = shapes.filter((shape) => !reads.includes(shape) && !isBulky(shape));
  const rows = [...reads.map(repeated), ...variedLoads.map(varied), ...[...others, ...bulky].map(repeated)];
  return rows.filter(({ name }) =>
    typeof selection === 'string' ? name.includes(selection) : selection.includes(name),
  );
}

function isBulky({ message }: MixShape): boolean {
  return message.length >= bulkyBytes;
}

function repeated(shape: MixShape): MixRow {
  const { name, floor, path, message, connections = 100, streams: streamsPerConnection = 1 } = shape;
  const bounded = (seconds: number): number => (isBulky(shape) ? Math.min(1, seconds) : seconds);
  const run: MixRow['run'] = async ({ url, token }, { seconds, warmUpSeconds }) => {
    const load = { url, path, message, connections, streamsPerConnection };
    const times = { seconds: bounded(seconds), warmUpSeconds: bounded(warmUpSeconds) };
    const result = await h2load({ ...load, ...times, ...(token === undefined ? {} : { token }) });
    if (result.failed > 0) throw new Error(`${name} at ${url}: ${result.failed} requests failed`);
    return result.requestsPerSecond;
  };
  return { name, floor, run };
}

function varied(load: VariedLoad): MixRow {
  let seed = 0;
  const run: MixRow['run'] = async ({ call }, { seconds, warmUpSeconds }) => {
    await runVaried(call, load, warmUpSeconds, -++seed);
    return runVaried(call, load, seconds, seed);
  };
  return { name: load.name, floor: load.floor, run };
}
