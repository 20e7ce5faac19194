import { Subscription } from 'rxjs';
import { type ApplicationPhase } from '../../base/application-phase.js';
import { type Clock } from '../../base/runtime.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { shownName } from '../model/config-options.js';
import { currentPreloaded } from '../model/preloaded.js';
import { presumedStartMs } from './outcomes.js';

const listedMax = 10;

/** By override file: the namespaces that clients have requested. Copies of the SDK in one process share it. */
const slot = Symbol.for('@conclave/client/override-readers');
const holder = globalThis as { [slot]?: Map<string, Set<string>> };

/**
 * Warns of entries in the override file that have no effect, once for each version of the file. An application
 * requests its namespaces one after another, so the first check waits for the end of its start.
 */
export function warnOfUnusedOverrides(
  reader: ConfigReader,
  { clock, phase }: { readonly clock: Clock; readonly phase: ApplicationPhase },
): Subscription {
  const { settings, files } = reader;
  const { overrideFile } = settings;
  if (overrideFile === undefined) return Subscription.EMPTY;
  const requested = requestedWith(overrideFile);
  let isPresumedUp = false;
  let checked = files.overrides;

  const check = (): void => {
    for (const { name } of reader.asked) requested.add(name);
    const isUp = phase.current === 'up' && (phase.isObserved || isPresumedUp);
    if (!isUp || checked === files.overrides) return;
    checked = files.overrides;
    const read = new Set([...requested, ...(currentPreloaded()?.namespaces ?? [])]);
    for (const [name, values] of checked) {
      if (read.has(name) || values.size === 0) continue;
      const namespace = shownName(settings, name);
      const message = `the entry '${namespace}' in ${overrideFile} has no effect: ${explain(reader, name, read)}`;
      settings.warn({ code: 'override-unused', namespace, message });
    }
  };

  const timer = clock.setTimer(presumedStartMs, () => {
    isPresumedUp = true;
    check();
  });
  phase.on('up', check);
  const subscription = reader.news$.subscribe(check);
  subscription.add(() => timer.cancel());
  return subscription;
}

/** A name outlives its client, because the values of `configCenterLoader` do. */
function requestedWith(file: string): Set<string> {
  const byFile = (holder[slot] ??= new Map<string, Set<string>>());
  const requested = byFile.get(file) ?? new Set<string>();
  byFile.set(file, requested);
  return requested;
}

function explain({ settings, asked }: ConfigReader, name: string, read: ReadonlySet<string>): string {
  const list = (names: readonly string[]): string => {
    const listed = names.slice(0, listedMax).map((each) => `'${shownName(settings, each)}'`);
    return listed.join(', ') + (names.length > listedMax ? ` and ${names.length - listedMax} more` : '');
  };
  const dependents = asked.filter(({ watch }) => watch.bases.includes(name)).map((each) => each.name);
  return dependents.length > 0
    ? `overrides of a base are not inherited; move its values to ${list(dependents)}`
    : `this process has not read that namespace so far, only ${list([...read])}; check the name`;
}
