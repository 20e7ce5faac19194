import { type ConclaveClient, type ConfigOptions } from '@conclave/client';
import { internal, type InternalConfigOptions } from '@conclave/client/internal';
import { CommandInstance } from '../../../apps/cli/src/run/command-instance.js';
import { ConfigFiles } from '../../../apps/cli/src/run/config-files.js';
import { type RunHost } from '../../../apps/cli/src/run/run-host.js';
import { planOf, type RunPlan } from '../../../apps/cli/src/run/run-plan.js';
import { type Draw } from '../../simulator/world/fate.js';
import { type Command } from './command.js';
import { type Process } from './time.js';

export interface Supervision {
  readonly plan: RunPlan;
  readonly process: Process;
  readonly draw: Draw;
  readonly newCommand: () => Command;
  /** The result of `--health`. */
  readonly isUp: () => boolean;
  readonly log: (message: string) => void;
}

/** The plan of `conclave run --restart`, with its default times. */
export function restartPlan(env: string, namespaces: readonly string[], hasHealthCheck: boolean): RunPlan {
  const flags = { env, prefix: 'APP', restart: true, ...(hasHealthCheck && { health: ['probe'] }) };
  return planOf(namespaces, ['app'], flags, {});
}

/** Completes the options of a wrapper's client. */
export function wrapperConfig({ variables }: RunPlan, own: ConfigOptions): InternalConfigOptions {
  return {
    ...own,
    cache: false,
    restartsApplication: true,
    report: true,
    [internal]: { command: { variables } },
  };
}

/** The production code of `conclave run`, with simulated commands and time. */
export function supervise(client: ConclaveClient, supervision: Supervision): CommandInstance {
  const { plan, process, draw, newCommand, isUp, log } = supervision;
  const host: RunHost = {
    now: () => process.monotonic(),
    random: () => draw.next(),
    wait: (ms, signal) => wait(process, ms, signal),
    startLauncher: () => Promise.resolve(newCommand()),
  };
  return new CommandInstance(client, {
    plan,
    files: ConfigFiles.open([]),
    channel: undefined,
    host,
    checks: {
      validate: () => Promise.resolve([]),
      health: () => Promise.resolve({ healthy: isUp(), reason: '--health exited with 1' }),
    },
    diagnostics: { log, remember: (violations) => violations },
  });
}

/** Resolves when the wrapper exits. */
export async function runToEnd(instance: CommandInstance, client: ConclaveClient): Promise<void> {
  await instance.follow();
  await client.close({ crashed: !instance.installation.stopping.aborted });
}

function wait(process: Process, ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = (): void => {
      timer.cancel();
      reject(new Error('aborted'));
    };
    const timer = process.setTimer(ms, () => {
      signal?.removeEventListener('abort', abort);
      resolve();
    });
    signal?.addEventListener('abort', abort, { once: true });
  });
}
