import { type ModulesContainer, NestApplicationContext } from '@nestjs/core';
import { type ApplicationPhase } from '../../base/application-phase.js';
import { reportsOfProcess } from '../../config/reporting/report-group.js';
import { observeStopSignals } from '../../process/stop-signals.js';

/** The protected part of NestApplicationContext that is used. */
export interface Context {
  readonly container?: { getModules(): ModulesContainer };
}

const phases = new WeakMap<ModulesContainer, ApplicationPhase>();
let isExtended = false;

/**
 * Begins the phase `stopping` at a signal or at `app.close()`. Nest has no hook for that: it calls those of our global
 * module last, when the application may have closed its database long ago.
 */
export function beforeShutdown(modules: ModulesContainer, phase: ApplicationPhase): void {
  phases.set(modules, phase);
  // A signal that `enableShutdownHooks` handles reaches only the second method.
  if (!isExtended) for (const method of ['close', 'callDestroyHook']) stopBefore(method);
  isExtended = true;
  const stopObserving = observeStopSignals(() => {
    phase.stop();
    for (const report of reportsOfProcess()) report.stop();
  });
  phase.on('stopping', stopObserving);
}

function stopBefore(method: string): void {
  const original: unknown = Reflect.get(NestApplicationContext.prototype, method);
  if (typeof original !== 'function') return;
  Reflect.set(
    NestApplicationContext.prototype,
    method,
    function (this: Context, ...args: unknown[]): unknown {
      const modules = this.container?.getModules();
      if (modules !== undefined) phases.get(modules)?.stop();
      return original.apply(this, args);
    },
  );
}
