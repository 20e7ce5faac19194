import { formatRef } from '@conclave/config-model';
import { type ConfigReader } from './config-reader.js';
import { documentOrRefusal, extendedNames } from '../receiving/effective-document.js';
import { type AdmissionContext } from './release-admission.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type StateCache } from '../receiving/state-cache.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

type Reader = Pick<ConfigReader, 'asked' | 'find' | 'partsWith'>;
type Application = Pick<AdmissionContext, 'validators' | 'classRejection'>;

/**
 * The bases whose newest releases must stay out of the cache. The cache has one copy of a base for all its
 * dependents, so that copy must be able to start the cached release of each dependent that rejects its newest one.
 */
export function withheldBases(
  reader: Reader,
  cache: Pick<StateCache, 'namespace'>,
  application: Application,
): ReadonlySet<string> {
  const withheld = new Set<string>();
  const rejecting = reader.asked.filter((tracked) => tracked.isRejected || tracked.isValidating);
  for (const tracked of rejecting) {
    const cached =
      tracked.goodRows === undefined ? cache.namespace(tracked.name)?.release : tracked.goodRelease;
    if (cached !== undefined && acceptsNewestBases(tracked, cached, reader, application)) continue;
    for (const base of [...tracked.bases, ...extendedNames(cached)]) withheld.add(base);
  }
  // A base that was released together with something uncached would leave a part of that release in the cache.
  const isUncached = (name: string): boolean =>
    withheld.has(name) || rejecting.some((tracked) => tracked.name === name);
  for (let count = -1; count !== withheld.size;) {
    count = withheld.size;
    for (const name of rejecting.flatMap((tracked) => tracked.bases)) {
      const { live, goodRelease } = reader.find(name) ?? {};
      const isNew = live?.release !== goodRelease;
      if (isNew && live?.release?.head.group.map(formatRef).some(isUncached) === true) withheld.add(name);
    }
  }
  return withheld;
}

function acceptsNewestBases(
  { name }: TrackedNamespace,
  cached: LoadedRelease,
  reader: Reader,
  { validators, classRejection }: Application,
): boolean {
  // Validators are asynchronous and compare namespaces, so only a combination that they have seen is known to pass.
  if (validators.count > 0) return false;
  const parts = reader.partsWith(name, (other) =>
    other === name ? cached : reader.find(other)?.live?.release,
  );
  const { view } = documentOrRefusal(parts);
  return view !== undefined && classRejection(name, view) === undefined;
}
