import { UnauthorizedError } from '../../base/errors.js';
import { dateAt } from '../../base/runtime.js';
import { type ConfigSettings, shownName } from '../model/config-options.js';
import { cacheScopeOf } from '../receiving/state-cache.js';
import { type RequestedNamespace } from '../admitting/admission-state.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { inputsOf } from '../receiving/effective-document.js';
import { type DocumentView } from '../model/document-view.js';

/** Explains why a namespace starts with a cached view. */
export function cacheWarning(reader: ConfigReader, view: DocumentView): string {
  if (reader.failedStart?.isActive === true)
    return `a resource failed the previous start with the current release: starting with release ${view.release} of '${view.namespace}', the last that has run, and applying the current one once the application is up; correct the values, or roll back`;
  const { settings } = reader;
  const { name = '', isStartup } = inputsOf(view) ?? {};
  const reason = reasonOf(settings, reader.requested(name));
  if (isStartup) return `${reason}: using the release that the variables of this process came from`;
  const { app, env, cache } = settings;
  const scope = cacheScopeOf(settings);
  const files = [...(scope ? [scope] : []), []].flatMap(
    (prefix) => cache?.location?.([...prefix, 'config', env, app]) ?? [],
  );
  const lastRun = reader.lastRun?.fallback;
  const place =
    lastRun === undefined
      ? files.join(', or else ') || 'the cache'
      : `${lastRun}, the last that has run, because a start with the newest cached release did not succeed`;
  const savedAt = view.freshness.kind === 'cached' ? view.freshness.savedAt : 0;
  return `${reason}: using the configuration of ${dateAt(savedAt).toISOString()} from ${place}`;
}

function reasonOf(settings: ConfigSettings, namespace: RequestedNamespace | undefined): string {
  const timeout = `the store did not respond within ${settings.startMs} ms`;
  if (namespace === undefined) return timeout;
  const name = shownName(settings, namespace.name);
  if (namespace.rejection !== undefined) return `the newest release of '${name}' was rejected`;
  const { failure, freshness } = namespace.watch;
  const error = failure ?? (freshness?.kind === 'stale' ? freshness.error : undefined);
  if (error instanceof UnauthorizedError) return `access to '${name}' was denied (${error.message})`;
  return failure === undefined ? timeout : `'${name}' cannot be read (${failure.message})`;
}
