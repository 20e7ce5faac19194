import { basename } from 'node:path';
import { type ProcessIdentity } from '../base/process-identity.js';
import { nodeRuntime } from '../base/runtime.js';

/** The preload and the application can have different copies of the SDK. */
const slot = Symbol.for('@conclave/client/started-at');
const holder = globalThis as { [slot]?: number };

export function thisProcess(name = basename(process.argv[1] ?? '')): ProcessIdentity {
  const program = name.replace(/[^\w.-]/g, '_').slice(-40) || 'node';
  return { program, pid: process.pid, startedAt: (holder[slot] ??= nodeRuntime.clock.wall()), isAlive };
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
