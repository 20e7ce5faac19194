/** For Vitest and its workers. With V8's defaults, they spend up to a third of their CPU time on optimization and garbage collection. */
export const economicalFlags = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=1000',
  '--single-threaded-gc',
  // Later versions than Node 20 reject the first of these flags.
  ...(process.versions.v8.startsWith('11.3.')
    ? ['--ticks-before-optimization=12', '--max-bytecode-size-for-early-opt=0']
    : []),
];
