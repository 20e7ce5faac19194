// Measures how requests stop rollouts: node apps/center/dist/testing/simulate-rollouts.js [ROLLOUTS] [SEED]
import { requestSignals } from '@conclave/center-api';
import { harmlessStops, timesToStop } from './simulated-rollouts.js';

const [rollouts = 10_000, seed = 1] = process.argv.slice(2).map(Number);
if (!(rollouts >= 10 && Number.isInteger(rollouts) && Number.isInteger(seed)))
  throw new Error('pass the number of rollouts, at least 10, and an integer seed');

const times = await timesToStop(seed, Math.floor(rollouts / 10));
const inTime = times.filter((at) => at <= 30_000).length;
process.stdout.write(
  `${inTime} of ${times.length} failing canaries were stopped within 30 s; the median is ${times[times.length >> 1]} ms\n`,
);
const stops = await harmlessStops(seed, rollouts);
const counts = requestSignals.map((signal) => `${signal} ${stops.filter((each) => each === signal).length}`);
process.stdout.write(`${stops.length} of ${rollouts} harmless rollouts were stopped: ${counts.join(', ')}\n`);
