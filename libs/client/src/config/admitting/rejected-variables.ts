import { type DocumentView } from '../model/document-view.js';
import { documentsOf } from '../receiving/effective-document.js';
import { type RequestedNamespace } from './admission-state.js';

/**
 * For each namespace that becomes variables: its newest release if the next start must not use that, and otherwise
 * undefined. The preload and `conclave run` set variables before any config class exists, so they cannot find out.
 * Namespaces without a decision on the store's release are left out.
 *
 * @param isServing true once a class that fails to load no longer fails the start.
 */
export function rejectedVariables(
  asked: readonly RequestedNamespace[],
  names: readonly string[],
  isServing: boolean,
): ReadonlyMap<string, DocumentView | undefined> {
  const hasFailed = ({ failedStart }: RequestedNamespace): boolean => failedStart !== undefined && !isServing;
  const jointRevisions = ({ decided }: RequestedNamespace): readonly bigint[] =>
    documentsOf(decided).flatMap(({ release }) => (release.head.group.length > 1 ? release.modRevision : []));
  const rejectedJoints = asked.filter((each) => each.isRejected || hasFailed(each)).flatMap(jointRevisions);
  const isRejected = (namespace: RequestedNamespace): boolean =>
    namespace.classRejections.length > 0 ||
    namespace.accepted === undefined ||
    hasFailed(namespace) ||
    jointRevisions(namespace).some((revision) => rejectedJoints.includes(revision));
  return new Map(
    asked
      .filter(
        ({ name, isValidating, decided }) =>
          names.includes(name) && !isValidating && decided?.source === 'server',
      )
      .map((namespace) => [namespace.name, isRejected(namespace) ? namespace.received?.view : undefined]),
  );
}
