// Preloaded into short-lived members and their config centers. V8 then optimizes only code that is hot for long.
// By default, such a member spends half of its CPU time on compiling code that it hardly runs again.
// V8 also collects garbage only when it needs space, and not after some idle seconds.
const { setFlagsFromString } = process.getBuiltinModule('node:v8');
const { isMainThread } = process.getBuiltinModule('node:worker_threads');

// The flags must be set before the program starts: V8 can crash if incremental marking is disabled during a collection.
// V8 prints an error for an unknown flag, and only that of Node 20 has all.
if (isMainThread && process.versions.v8.startsWith('11.3.')) {
  setFlagsFromString('--ticks-before-optimization=100');
  setFlagsFromString('--max-bytecode-size-for-early-opt=0');
  setFlagsFromString('--no-incremental-marking');
  setFlagsFromString('--no-parallel-scavenge');
}
