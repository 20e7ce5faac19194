import { isMainThread } from 'node:worker_threads';
import { measureStrain, type Strain } from './strain.js';

// The member loads this file with `--import`. One SIGUSR2 begins a measurement, and the next one ends it.
let end: (() => Strain) | undefined;
let signals = 0;

if (isMainThread) {
  process.on('SIGUSR2', () => {
    const strain = end?.();
    end = strain === undefined ? measureStrain() : undefined;
    process.stderr.write(`probe ${++signals} ${JSON.stringify(strain ?? null)}\n`);
  });
}
