import { ConfigInvalidError, ConfigUnavailableError } from '../../base/errors.js';
import { evaluateClass } from './class-values.js';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { shownName } from '../model/config-options.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type DocumentView } from '../model/document-view.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';
import { inputsOf, isSameInput } from '../receiving/effective-document.js';
import { type RequestedNamespace } from '../admitting/admission-state.js';

/** The earlier views that the validators accept, best first. A function, because few starts need them. */
export type FallbackViews = () => readonly DocumentView[];

interface StartValue<C> {
  readonly value: C;
  readonly view: DocumentView;
  /** Set when the class rejects the newest view. */
  readonly reason?: string;
}

/**
 * The first value of a config class. It prefers the view that the other readers have, then the newest one, and then
 * the fallbacks.
 *
 * @throws ConfigInvalidError, ConfigUnavailableError.
 */
export function startValue<C extends object>(
  definition: ConfigClassDefinition<C>,
  reader: ConfigReader,
  namespace: RequestedNamespace,
  fallbacks: FallbackViews,
): StartValue<C> {
  const { name, accepted, rejection, decided } = namespace;
  // A rejected view can be older than the newest release, or than the last edit of the override file.
  const view = decided && !isSameInput(decided, inputsOf(namespace.view)) ? accepted : namespace.view;
  const shown = shownName(reader.settings, name);
  const keepsLast = definition.onInvalid !== 'fail';
  const isDocumentRejected = rejection !== undefined && namespace.classRejections.length === 0;
  if (view === undefined && decided?.unavailableReason !== undefined)
    throw new ConfigUnavailableError(
      `the configuration '${shown}' is incomplete, and ${whyNotCached(reader)}: ${decided.unavailableReason}`,
    );
  if (isDocumentRejected && decided?.unavailableReason === undefined && (view === undefined || !keepsLast)) {
    throw new ConfigInvalidError(shown, namespace.watch.live?.revision ?? 0n, [rejection.message]);
  }
  if (view === undefined) throw unavailable(shown, reader, namespace.watch);
  const startWith = (earlier: DocumentView | undefined): StartValue<C> | undefined => {
    const result = earlier && evaluateClass(definition, earlier, reader.settings);
    return result && 'value' in result ? { value: result.value, view: earlier } : undefined;
  };
  const kept = accepted === view ? undefined : startWith(accepted);
  const result = evaluateClass(definition, view, reader.settings);
  const fallback = (): StartValue<C> | undefined =>
    keepsLast ? (kept ?? fallbacks().values().map(startWith).find(Boolean)) : undefined;
  if (!('violations' in result)) return kept ?? { value: result.value, view };
  const reason = result.violations.join('; ');
  const instead = fallback();
  if (instead !== undefined) return { ...instead, reason };
  // The hint names the environment as `conclave config` does. A user who has released for another
  // environment sees the mistake.
  const hint = view.exists ? [] : [`nothing is released for ${name} in '${reader.settings.env}'`];
  reader.admission.noteStart(name, definition, reason);
  throw new ConfigInvalidError(shown, view.revision, [...result.violations, ...hint]);
}

/**
 * An earlier view for all readers, if the others reject the newest view and a new class rejects theirs. Without it, the
 * class would run the newest view alone.
 */
export function sharedFallback<C extends object>(
  definition: ConfigClassDefinition<C>,
  reader: ConfigReader,
  { accepted, view }: RequestedNamespace,
  fallbacks: FallbackViews,
): DocumentView | undefined {
  if (accepted === view || definition.onInvalid === 'fail') return undefined;
  const accepts = (candidate: DocumentView | undefined): boolean =>
    candidate !== undefined && 'value' in evaluateClass(definition, candidate, reader.settings);
  if (accepts(accepted) || !accepts(view)) return undefined;
  return fallbacks().find(accepts);
}

function unavailable(shown: string, reader: ConfigReader, tracked: TrackedNamespace): ConfigUnavailableError {
  const { startMs } = reader.settings;
  const stale = tracked.freshness?.kind === 'stale' ? tracked.freshness.error : undefined;
  const cause = tracked.failure ?? stale;
  return new ConfigUnavailableError(
    `the configuration '${shown}' could not be read within ${startMs} ms${cause === undefined ? '' : ` (${cause.message})`}, and ${whyNotCached(reader)}`,
    { cause },
  );
}

function whyNotCached({ settings, cache }: ConfigReader): string {
  if (settings.mode === 'require-live') return 'start.mode is require-live';
  return cache === undefined ? 'there is no cache' : (cache.doubt ?? 'the cache does not have it');
}
