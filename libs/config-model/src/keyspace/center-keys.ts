import { ConfigModelError } from '../error.js';
import { type CatalogueObject } from './catalogue-object.js';
import { type NamespaceId } from './keys.js';
import { decodeSegment, encodeSegment } from './names.js';
import { formatRef, type NamespaceRef } from './namespace-ref.js';
import { encodeNumber } from './number.js';

/** Keys that only the config center uses. Applications need no access to them. */
const draftRoot = '/conclave/drafts/';
const appRoot = '/conclave/meta/apps/';
const envRoot = '/conclave/meta/envs/';
const namespaceRoot = '/conclave/meta/namespaces/';
const auditRoot = '/conclave/audit/';
const trialRoot = '/conclave/trials/';
const deletedRoot = '/conclave/meta/deleted/';
const purgedRoot = '/conclave/meta/purged/';

/** The prefixes of the keys, by kind. */
export const centerPrefixes = {
  drafts: draftRoot,
  apps: appRoot,
  envs: envRoot,
  namespaces: namespaceRoot,
  audit: auditRoot,
  trials: trialRoot,
  deleted: deletedRoot,
  purged: purgedRoot,
} as const;

export function draftKey({ env, app, namespace }: NamespaceId): string {
  return `${draftRoot}${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/${encodeSegment(namespace, 'namespace')}`;
}

export function appKey(app: string): string {
  return appRoot + encodeSegment(app, 'app');
}

export function envKey(env: string): string {
  return envRoot + encodeSegment(env, 'env');
}

export function namespaceKey({ app, namespace }: NamespaceRef): string {
  return `${namespaceRoot}${encodeSegment(app, 'app')}/${encodeSegment(namespace, 'namespace')}`;
}

/** The key of the row that declares an object. */
export function objectKey(object: CatalogueObject): string {
  if (object.kind === 'env') return envKey(object.env);
  return object.kind === 'app' ? appKey(object.app) : namespaceKey(object);
}

export function tombstoneKey(object: CatalogueObject): string {
  return deletedRoot + objectPath(object);
}

/** The key that records the last purge of a name. It outlives the purge, because the audit log does. */
export function purgedKey(object: CatalogueObject): string {
  return purgedRoot + objectPath(object);
}

function objectPath(object: CatalogueObject): string {
  if (object.kind === 'env') return `env/${encodeSegment(object.env, 'env')}`;
  return object.kind === 'app' ? `app/${encodeSegment(object.app, 'app')}` : `namespace/${formatRef(object)}`;
}

function parseObject(key: string, [kind, ...segments]: readonly string[]): CatalogueObject {
  const [first = '', second = ''] = segments.map(decodeSegment);
  if (kind === 'env' && segments.length === 1) return { kind, env: first };
  if (kind === 'app' && segments.length === 1) return { kind, app: first };
  if (kind === 'namespace' && segments.length === 2) return { kind, app: first, namespace: second };
  throw new ConfigModelError('invalid-key', `the key '${key}' names no environment, app or namespace`);
}

/** The key of a trial: drafts that one instance tries. */
export function trialKey(env: string, trial: string): string {
  return `${trialRoot}${encodeSegment(env, 'env')}/${encodeSegment(trial, 'trial')}`;
}

/**
 * @param chance eight random hexadecimal digits, so that two entries of the same millisecond have different
 * keys.
 */
export function auditKey(at: number, chance: string): string {
  return `${auditKeysUntil(at)}-${chance}`;
}

/** Every entry from before this time has a smaller key than this one. */
export function auditKeysUntil(at: number): string {
  return auditRoot + encodeNumber(BigInt(at));
}

/** The meaning of a key that only the center uses. */
export type CenterKey =
  | { readonly kind: 'draft'; readonly id: NamespaceId }
  | { readonly kind: 'app'; readonly app: string }
  | { readonly kind: 'env'; readonly env: string }
  | { readonly kind: 'namespace'; readonly ref: NamespaceRef }
  | { readonly kind: 'tombstone'; readonly object: CatalogueObject; readonly isPurged: boolean }
  | { readonly kind: 'audit'; readonly entry: string }
  | { readonly kind: 'trial'; readonly env: string; readonly trial: string };

/**
 * Parses a key. Undefined when it is none of these kinds.
 *
 * @throws ConfigModelError `invalid-key` for a malformed key of one of these kinds.
 */
export function parseCenterKey(key: string): CenterKey | undefined {
  const root = Object.values(centerPrefixes).find((prefix) => key.startsWith(prefix));
  if (root === undefined) return undefined;
  const names = key.slice(root.length).split('/');
  if (root === deletedRoot || root === purgedRoot) {
    return { kind: 'tombstone', object: parseObject(key, names), isPurged: root === purgedRoot };
  }
  const [first = '', second = '', third = ''] = names;
  const length = root === draftRoot ? 3 : root === namespaceRoot || root === trialRoot ? 2 : 1;
  if (names.length !== length) {
    throw new ConfigModelError(
      'invalid-key',
      `the key '${key}' has ${names.length} names after ${root}, not ${length}`,
    );
  }
  switch (root) {
    case draftRoot:
      return {
        kind: 'draft',
        id: { env: decodeSegment(first), app: decodeSegment(second), namespace: decodeSegment(third) },
      };
    case namespaceRoot:
      return { kind: 'namespace', ref: { app: decodeSegment(first), namespace: decodeSegment(second) } };
    case appRoot:
      return { kind: 'app', app: decodeSegment(first) };
    case envRoot:
      return { kind: 'env', env: decodeSegment(first) };
    case trialRoot:
      return { kind: 'trial', env: decodeSegment(first), trial: decodeSegment(second) };
    case auditRoot:
      return { kind: 'audit', entry: first };
  }
}
