import {
  type DeclaredNamespace,
  differenceOf,
  type DocumentText,
  KeyChecker,
  type KeyWarning,
  type NamespaceId,
  valuesOf,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { includesRef } from '../../platform/namespace/dependents.js';
import { readNamespace, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { Readership } from '../../platform/store/readership.js';
import { refOf } from '../instance/report-messages.js';
import { DeclaredBuilds } from './declared-builds.js';

/** Compares proposed values with the types that an app's newest build declares. It does not authorize. */
@Injectable()
export class DeclaredTypes {
  constructor(
    private readonly client: StoreClient,
    private readonly readership: Readership,
    private readonly builds: DeclaredBuilds,
  ) {}

  /** The changed values that have another type. A class also reads the bases of its namespace. */
  async conflicts(id: NamespaceId, after: DocumentText): Promise<readonly KeyWarning[]> {
    const graph = await this.readership.graph(id.env);
    const readsIt = (name: string): boolean => {
      const ref = refOf(name);
      return ref !== undefined && includesRef([ref, ...graph.basesOf(ref)], id);
    };
    const keys = (await this.builds.newest(id))
      .map(({ row }) => [...(row?.namespaces ?? [])].filter(([name]) => readsIt(name)))
      .find((read) => read.length > 0)
      ?.flatMap(([, declared]) => declared.keys);
    if (keys === undefined) return [];
    const { current } = await readNamespace(this.client, id);
    return warningsFor({ keys, isOpen: true }, current, after);
  }
}

/** The warnings for the values that differ from the current release. */
export function warningsFor(
  declared: DeclaredNamespace,
  current: StoredNamespace['current'],
  after: DocumentText,
): readonly KeyWarning[] {
  const before = current && { format: current.row.format, content: current.content };
  const changes = differenceOf((before && valuesOf(before)) ?? new Map(), valuesOf(after) ?? new Map());
  return new KeyChecker(declared).warnings(changes.map(({ path, after: value }) => [path, value]));
}
