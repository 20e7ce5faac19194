// For Vitest and its workers. With V8's defaults, they spend up to a third of their CPU time on garbage collection.

export const heapFlags = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=1000',
  '--single-threaded-gc',
  '--no-memory-reducer',
  '--no-flush-bytecode',
];
