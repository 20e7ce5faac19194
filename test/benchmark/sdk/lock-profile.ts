import { Session } from 'node:inspector/promises';
import { type CpuProfile, selfTimes } from '../profile.js';
import { table } from '../report.js';
import { Target } from '../target.js';
import { type KvLibrary, openLibrary } from './kv-library.js';

// A program that shows where a client spends the time of "lock and release, one after the other".

const cycles = 5_000;
const rowsShown = 25;

/** Returns the microseconds of one cycle: in all, and those in which the client's event loop is busy. */
async function timed(cycle: () => Promise<unknown>): Promise<string[]> {
  const before = performance.eventLoopUtilization();
  for (let count = 0; count < cycles; count++) await cycle();
  const { active, idle } = performance.eventLoopUtilization(before);
  return [active + idle, active].map((ms) => ((ms * 1000) / cycles).toFixed(0));
}

async function profiled(cycle: () => Promise<unknown>): Promise<string[][]> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  await timed(cycle);
  const { profile } = await session.post('Profiler.stop');
  session.disconnect();
  const times = [...selfTimes(profile as CpuProfile)].sort(([, a], [, b]) => b - a);
  return times.slice(0, rowsShown).map(([name, time]) => [name, (time / cycles).toFixed(1)]);
}

/** A lock needs two durable writes, so two puts are the least that it can cost. */
async function report(library: KvLibrary): Promise<string> {
  const lock = () => library.lockCycle('profile');
  const twoPuts = () => library.put('profile', 'a').then(() => library.put('profile', 'b'));
  const times = [
    ['lock and release, first cycles', ...(await timed(lock))],
    ['lock and release', ...(await timed(lock))],
    ['two puts, first cycles', ...(await timed(twoPuts))],
    ['two puts', ...(await timed(twoPuts))],
  ];
  const functions = table(['function', 'µs per cycle'], await profiled(lock));
  return `${table(['cycle', 'µs', 'µs in the client'], times)}\n\n${functions}\n`;
}

const target = await Target.create('conclave');
try {
  await target.start();
  const library = openLibrary('conclave', target.address);
  process.stdout.write(await report(library).finally(() => library.close()));
} finally {
  await target.remove();
}
