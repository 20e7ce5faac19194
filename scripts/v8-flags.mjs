// For Vitest and its workers. With V8's defaults, they spend up to a third of their CPU time on optimization and garbage collection.

/** Valid for every supported version of Node.js. */
export const heapFlags = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=1000',
  '--single-threaded-gc',
  '--no-memory-reducer',
  '--no-flush-bytecode',
];

/** Valid for the version that runs this module. */
export const economicalFlags = [
  ...heapFlags,
  // Later versions than Node 20 reject the first of these flags.
  ...(process.versions.v8.startsWith('11.3.')
    ? ['--ticks-before-optimization=12', '--max-bytecode-size-for-early-opt=0']
    : []),
];
