import { type DocumentView } from '../model/document-view.js';
import { documentsOf, inputsOf, isPartOf } from '../receiving/effective-document.js';
import { type RequestedNamespace } from './admission-state.js';
import { type ConfigReader } from './config-reader.js';

/**
 * For each namespace that becomes variables: the release that the next start must not use, or undefined if there is none.
 * The preload and `conclave run` set variables before any config class exists, so they cannot find that out. A namespace
 * is left out while this client does not know.
 *
 * @param isServing true once a class that fails to load no longer fails the start.
 */
export function rejectedVariables(
  reader: Pick<ConfigReader, 'asked' | 'requested' | 'startupView'>,
  names: readonly string[],
  isServing: boolean,
): ReadonlyMap<string, DocumentView | undefined> {
  const hasFailed = ({ failedStart }: RequestedNamespace): boolean => failedStart !== undefined && !isServing;
  const rejectedParts = reader.asked
    .filter((each) => each.isRejected || hasFailed(each))
    .flatMap(({ decided }) => documentsOf(decided));
  const hasRejectedPart = (view: DocumentView | undefined): boolean =>
    documentsOf(inputsOf(view)).some(({ name, release }) =>
      rejectedParts.some((part) => isPartOf(part, name) && part.release.modRevision === release.modRevision),
    );
  const isRejected = (namespace: RequestedNamespace): boolean =>
    namespace.classRejections.length > 0 ||
    namespace.accepted === undefined ||
    hasFailed(namespace) ||
    hasRejectedPart(namespace.received?.view);

  const rejected = new Map<string, DocumentView | undefined>();
  for (const name of names) {
    const namespace = reader.requested(name);
    if (namespace === undefined) {
      const startup = rejectedParts.length === 0 ? undefined : reader.startupView(name);
      if (hasRejectedPart(startup)) rejected.set(name, startup);
      else if (!rejectedParts.some((part) => isPartOf(part, name))) rejected.set(name, undefined);
    } else if (!namespace.isValidating && namespace.decided?.source === 'server')
      rejected.set(name, isRejected(namespace) ? namespace.received?.view : undefined);
  }
  return rejected;
}
