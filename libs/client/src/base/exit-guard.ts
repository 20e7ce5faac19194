// Turns a validator's `process.exit()` into an error.
//
// An application can hold its own reference to `exit`, so replacing that function is not enough. Every reference emits
// `exit` before it ends the process, and the guard throws from `process.emit`, before any listener has run.
import { AsyncLocalStorage } from 'node:async_hooks';
import { checkPrivateParts, missingMembers, nodeJs } from './private-parts.js';
import { nodeRuntime } from './runtime.js';

/** Code that has caught the error can exit again, for example after it has flushed its log. */
const repeatedExitMs = 30_000;
const errorEvents: readonly unknown[] = [
  'uncaughtExceptionMonitor',
  'uncaughtException',
  'unhandledRejection',
];

export class ExitAttempt extends Error {
  constructor(code: unknown) {
    super(`the validator called process.exit(${String(code)})`);
  }
}

/** True for the violation of an exit, here or in the schema thread. It quotes no value, and does not identify its cause. */
export function isExitViolation(message: string): boolean {
  return /^([\w$]+: )?(the validator|a config file) (called process\.exit\(\d+\)|has exited with \d+)$/.test(
    message,
  );
}

interface Call {
  /** `process.exitCode` before the call. */
  readonly exitCode: typeof process.exitCode;
  onAttempt?: (attempt: ExitAttempt) => void;
  attempt?: ExitAttempt;
}

type Emit = (event: unknown, ...values: unknown[]) => boolean;

const emitter = process as unknown as { emit: Emit };
/** Invariant: `process.emit` is wrapped, and `storage` enabled, only while this has a call. */
const calls = new Set<Call>();
const storage = new AsyncLocalStorage<Call | undefined>();
/** What each wrapper has replaced. Other libraries wrap `process.emit` too, so there can be several. */
const replaced = new WeakMap<Emit, Emit>();
let synchronousCall: Call | undefined;

/** @throws ExitAttempt if the function tries to exit, even if it catches that error itself. */
export function withoutExit<T>(work: () => T): T {
  const outer = synchronousCall;
  const call = (synchronousCall = open());
  try {
    const result = work();
    if (call.attempt !== undefined) throw call.attempt;
    return result;
  } catch (error) {
    throw call.attempt ?? error;
  } finally {
    synchronousCall = outer;
    finish(call);
  }
}

/**
 * Also covers the callbacks and promises that the function starts, until its result settles. The rest of the
 * application can still exit meanwhile.
 *
 * @throws ExitAttempt (rejects) at the first attempt.
 */
export function withoutExitAsync<T>(work: () => T | Promise<T>): Promise<T> {
  const call = open();
  return new Promise((resolve, reject) => {
    call.onAttempt = reject;
    void storage
      .run(call, async () => work())
      .finally(() => finish(call))
      .then(resolve, reject);
  });
}

function open(): Call {
  checkPrivateParts(
    nodeJs,
    missingMembers(process, '_exiting'),
    'a validator that calls process.exit() can stop the application',
  );
  const call = { exitCode: process.exitCode };
  calls.add(call);
  if (!replaced.has(emitter.emit)) {
    const wrapper = guarded(emitter.emit);
    replaced.set(wrapper, emitter.emit);
    emitter.emit = wrapper;
  }
  return call;
}

/** After an attempt, a timer closes the call. */
function finish(call: Call): void {
  if (call.attempt === undefined) close(call);
}

function close(call: Call): void {
  calls.delete(call);
  if (calls.size > 0) return;
  emitter.emit = replaced.get(emitter.emit) ?? emitter.emit;
}

function guarded(emit: Emit): Emit {
  return (event, ...values) => {
    // An exit in a callback has no caller that could catch the error.
    if (errorEvents.includes(event) && values[0] instanceof ExitAttempt) return true;
    const forward = (): boolean => emit.call(process, event, ...values);
    const call = synchronousCall ?? storage.getStore();
    if (call === undefined || !calls.has(call)) return forward();
    if (event === 'exit') throw cancelExit(call, values[0]);
    // Listeners for signals and errors belong to the application, so they may exit.
    const isHandled = storage.run(undefined, forward);
    // Node.js now ends the process regardless, and the application's `exit` listeners must run.
    if (event === 'uncaughtException' && !isHandled) close(call);
    return isHandled;
  };
}

function cancelExit(call: Call, code: unknown): ExitAttempt {
  // While this flag is set, `nextTick` does nothing, and the next exit emits no event.
  Reflect.set(process, '_exiting', false);
  process.exitCode = call.exitCode;
  if (call.attempt === undefined) {
    call.attempt = new ExitAttempt(code);
    call.onAttempt?.(call.attempt);
    nodeRuntime.clock.setTimer(repeatedExitMs, () => close(call));
  }
  return call.attempt;
}
