import { type KeyRight } from '@conclave/center-api';
import { type InstanceRow, namespacePrefix, type NamespaceRef, parseRef } from '@conclave/config-model';
import { append, LinkGraph } from '../../platform/namespace/link-graph.js';
import { type LiveRow, ofKind } from '../../platform/store/live-rows.js';
import { mayRead } from './extends-grants.js';

/** What the apps of one environment need to read, according to releases and instance reports. */
export class GrantUsage {
  private readonly graph: LinkGraph;
  private readonly reports = new Map<string, InstanceRow[]>();

  constructor(
    private readonly env: string,
    config: readonly LiveRow[],
    instances: readonly LiveRow[],
  ) {
    this.graph = new LinkGraph([...ofKind(config, 'current'), ...ofKind(config, 'gray')], env);
    for (const { key, row } of ofKind(instances, 'instance')) {
      if (key.id.env === env) append(this.reports, key.id.app, row);
    }
  }

  /** The namespaces that the app's instances requested by name. */
  directReads(app: string): readonly NamespaceRef[] {
    return this.refs(app, ({ namespaces }) => [...namespaces.keys()]);
  }

  /** The app's namespaces, the bases that its instances still run, and `more`, each with its bases. */
  needs(app: string, more: readonly NamespaceRef[]): ReadonlyMap<string, NamespaceRef> {
    const running = this.refs(app, ({ namespaces }) =>
      [...namespaces.values()].flatMap((applied) => [...(applied.extends?.keys() ?? [])]),
    );
    return this.graph.withBases([...this.graph.namespaces(app), ...running, ...more]);
  }

  readableWith(rights: readonly KeyRight[]): readonly NamespaceRef[] {
    return this.graph
      .namespaces()
      .filter((ref) => mayRead(rights, namespacePrefix({ ...ref, env: this.env })));
  }

  /** True when an instance runs a replaced release, whose bases its report may not name. */
  isBehind(app: string): boolean {
    return (this.reports.get(app) ?? []).some(({ namespaces }) =>
      [...namespaces].some(([name, { state, sha256, release }]) => {
        const releases = this.graph.releases(parseRef(name));
        if (state === 'missing' || releases.length === 0) return false;
        return (
          state === 'rejected' ||
          !releases.some(({ row }) => row.release === release && row.sha256 === sha256)
        );
      }),
    );
  }

  private refs(app: string, namesOf: (report: InstanceRow) => readonly string[]): readonly NamespaceRef[] {
    return [...new Set((this.reports.get(app) ?? []).flatMap(namesOf))].map(parseRef);
  }
}
