import { plainPath, type SecretCopy } from '@conclave/config-model';
import { snapshotOf } from '../../base/snapshot-of.js';
import { type DocumentView } from '../model/document-view.js';
import { stringsIn } from '../model/redaction.js';
import { type LiveConfigRef } from '../serving/config-ref.js';
import { isTouched } from '../serving/environment-layer.js';
import { passwordsIn } from './connection-string.js';
import { credentialsIn } from './credentials.js';

/** What the application gets from one requested namespace. */
export interface ReadValues {
  readonly name: string;
  /** With the startup values of restart-only paths. */
  readonly view: DocumentView;
  readonly isUsed: (path: string) => boolean;
  /** A class can also get a value from a variable or a default. */
  readonly refs: readonly LiveConfigRef<object>[];
}

/** The paths that have each credential. */
type Index = ReadonlyMap<string, readonly string[]>;

const earlierMax = 200;

/** Finds the other places at which this process reads a replaced secret. Only paths leave it. */
export class SecretCopies {
  /** Views and the values of classes are immutable, and every report searches them. */
  private readonly indexes = new WeakMap<object, Index>();
  private earlier: (SecretCopy & { readonly credentials: ReadonlySet<string> })[] = [];

  constructor(private readonly read: () => readonly ReadValues[]) {}

  /** Call it when a path without a resource changes, because nothing shows when the application drops its value. */
  keepEarlier(name: string, view: DocumentView, path: string): void {
    const value = view.values.get(path);
    const hasPassword = stringsIn(value).some((text) => passwordsIn(text).length > 0);
    if (view.origins.get(path)?.secret !== true && !hasPassword) return;
    const copy = { ...copyAt(name, view, path), credentials: credentialsIn(value) };
    // The oldest stay, because connections are usually opened at the start.
    this.earlier = [...this.earlier.slice(0, earlierMax - 1), copy];
  }

  forgetEarlier(): void {
    this.earlier = [];
  }

  find(credentials: readonly string[]): readonly SecretCopy[] {
    if (credentials.length === 0) return [];
    const earlier = this.earlier.filter((copy) => credentials.some((each) => copy.credentials.has(each)));
    const all = [...this.read().flatMap((values) => this.findIn(values, credentials)), ...earlier];
    const distinct = new Map(all.map(({ namespace, path }) => [`${namespace} ${path}`, { namespace, path }]));
    return [...distinct.values()];
  }

  private findIn({ name, view, isUsed, refs }: ReadValues, credentials: readonly string[]): SecretCopy[] {
    const pathsIn = (index: Index): string[] => credentials.flatMap((each) => index.get(each) ?? []);
    const released = pathsIn(this.indexOf(view, () => view.values)).filter(isUsed);
    const local = refs
      .flatMap((ref) => pathsIn(this.indexOf(snapshotOf(ref), () => valuesByPath(ref))))
      .filter((path) => !isTouched(released.map(plainPath), path));
    return [
      ...released.map((path) => copyAt(name, view, path)),
      ...local.map((path) => ({ namespace: name, path: plainPath(path) })),
    ];
  }

  private indexOf(owner: object, values: () => Iterable<readonly [string, unknown]>): Index {
    const known = this.indexes.get(owner);
    if (known !== undefined) return known;
    const index = new Map<string, string[]>();
    for (const [path, value] of values()) {
      for (const credential of credentialsIn(value)) {
        if (!index.has(credential)) index.set(credential, []);
        index.get(credential)!.push(path);
      }
    }
    this.indexes.set(owner, index);
    return index;
  }
}

function copyAt(name: string, view: DocumentView, path: string): SecretCopy {
  return { namespace: view.origins.get(path)?.namespace ?? name, path: plainPath(path) };
}

function valuesByPath(ref: LiveConfigRef<object>): readonly (readonly [string, unknown])[] {
  return Object.entries(Object.getOwnPropertyDescriptors(snapshotOf(ref))).map(
    ([key, { value }]) => [ref.definition.properties?.[key]?.path ?? key, value] as const,
  );
}
