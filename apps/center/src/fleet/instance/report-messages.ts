import { ConfigModelError, type InstanceRow, type NamespaceRef, parseRef } from '@conclave/config-model';
import { canViewReleased, type RoleHolder } from '../../platform/namespace/sharing.js';
import { type PublicRefs } from '../../platform/store/public-namespaces.js';

/** Tests whether a caller may view a namespace, given as `app/namespace`. */
export type NamespaceFilter = (name: string) => boolean;

export const hiddenMessage = 'the message can quote a namespace that you cannot view';
/** Apps write their own reports, so a message can have any length. */
const messageMax = 2_000;

/** The namespaces whose values the error of a requested namespace can quote. */
export function messageSources({ namespaces }: InstanceRow, name: string): readonly string[] {
  return [...new Set([name, ...(namespaces.get(name)?.quoted ?? allNames(namespaces))])];
}

/** The requested namespaces, with the bases of both the newest and the kept releases. */
export function allNames(namespaces: InstanceRow['namespaces']): readonly string[] {
  return [...namespaces].flatMap(([name, { extends: bases, causes = [], running }]) => [
    name,
    ...causes,
    ...(bases?.keys() ?? []),
    ...(running?.extends?.keys() ?? []),
  ]);
}

export function shownMessage(message: string, sources: readonly string[], canView: NamespaceFilter): string {
  return sources.every(canView) ? message.slice(0, messageMax) : hiddenMessage;
}

/** Names come from reports, so a malformed one counts as hidden. */
export function viewFilter(caller: RoleHolder, env: string, publics: PublicRefs): NamespaceFilter {
  return (name) => {
    const ref = refOf(name);
    return ref !== undefined && canViewReleased(caller, { ...ref, env }, publics.has(name));
  };
}

/** Undefined for a malformed name in a report. */
export function refOf(name: string): NamespaceRef | undefined {
  try {
    return parseRef(name);
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
