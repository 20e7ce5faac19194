// Preloaded into short-lived members and their config centers. V8 then optimizes only code that is hot for long.
// By default, such a member spends half of its CPU time on compiling code that it hardly runs again.
// V8 also collects garbage only when it needs space, and not after some idle seconds.
const { setFlagsFromString } = process.getBuiltinModule('node:v8');
const { isMainThread } = process.getBuiltinModule('node:worker_threads');

// The flags must be set before the program starts: V8 can crash if incremental marking is disabled during a collection.
if (isMainThread) {
  setFlagsFromString('--invocation-count-for-maglev=4000');
  setFlagsFromString('--max-optimized-bytecode-size=0');
  setFlagsFromString('--no-incremental-marking');
  setFlagsFromString('--no-parallel-scavenge');
}
