import { ConfigInvalidError, ConfigUnavailableError } from '../../base/errors.js';
import { evaluateClass } from './class-values.js';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { shownName } from '../model/config-options.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type DocumentView } from '../model/document-view.js';
import { type Consumers } from './consumers.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

/** The first value of a config class. @throws ConfigInvalidError, ConfigUnavailableError. */
export function startValue<C extends object>(
  definition: ConfigClassDefinition<C>,
  reader: ConfigReader,
  tracked: TrackedNamespace,
  running: Consumers,
): { readonly value: C; readonly view: DocumentView; readonly reason?: string } {
  const { view, rejection } = tracked;
  const shown = shownName(reader.settings, tracked.name);
  const keepsLast = definition.onInvalid !== 'fail';
  const isDocumentRejected = rejection !== undefined && tracked.refusals.size === 0;
  if (isDocumentRejected && (view === undefined || !keepsLast)) {
    throw new ConfigInvalidError(shown, tracked.live?.revision ?? 0n, [rejection.message]);
  }
  if (view === undefined) throw unavailable(shown, reader, tracked);
  const result = evaluateClass(definition, view, reader.settings);
  if (!('violations' in result)) return { value: result.value, view };
  const reason = result.violations.join('; ');
  const cached = keepsLast ? reader.cachedView(tracked.name) : undefined;
  const instead = cached && evaluateClass(definition, cached, reader.settings);
  if (cached === undefined || instead === undefined || 'violations' in instead) {
    // The hint names the environment as `conclave config` does. A user who has released for another
    // environment sees the mistake.
    const place = `${tracked.name} in '${reader.settings.env}'`;
    const hint = view.exists ? [] : [`nothing is released for ${place}`];
    running.failedToStart(tracked, definition, reason);
    reader.keepOutOfCache(tracked);
    throw new ConfigInvalidError(shown, view.revision, [...result.violations, ...hint]);
  }
  return { value: instead.value, view: cached, reason };
}

function unavailable(shown: string, reader: ConfigReader, tracked: TrackedNamespace): ConfigUnavailableError {
  const { startMs, mode, cache } = reader.settings;
  const cached =
    mode === 'require-live'
      ? 'start.mode is require-live'
      : cache === undefined
        ? 'there is no cache'
        : 'the cache does not have it';
  const stale = tracked.freshness?.kind === 'stale' ? tracked.freshness.error : undefined;
  const cause = tracked.failure ?? stale;
  return new ConfigUnavailableError(
    `the configuration '${shown}' could not be read within ${startMs} ms${cause === undefined ? '' : ` (${cause.message})`}, and ${cached}`,
    { cause },
  );
}
