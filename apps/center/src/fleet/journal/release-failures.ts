import { type NumberedRelease } from '@conclave/center-api';
import { compare, type Comparison, op, type StateView } from '@conclave/client';
import { currentKey, decodeCurrent, encodeSegment, type NamespaceId, parseRef } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { map } from 'rxjs';
import { audited, centerActor } from '../../platform/audit-log/audit-entry.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { notDeleted } from '../../platform/namespace/deleted.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { appPath, fleetRoot, observedFailureKey } from '../instance/fleet-rows.js';
import { Instances } from '../instance/instances.js';
import { failedNames } from '../instance/troubles.js';

/**
 * Audits the first failure of each current release, which also sends it to webhooks. The entry names no instance,
 * because that can belong to another team.
 *
 * Invariant: a release has at most one entry, because its transaction also sets the namespace's mark to that release.
 */
@Injectable()
export class ReleaseFailures implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly rows: LiveRows,
    private readonly instances: Instances,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    this.jobs.add<NamespaceId>({
      name: 'release-failures',
      trigger: () => this.rows.views$('instances').pipe(map((view, at) => suspects(view, at === 0))),
      keyOf: markKey,
      run: (id) => this.check(id),
    });
  }

  /** Reports are untrusted, so the progress decides: it counts only readers, and only for their expected release. */
  private async check(id: NamespaceId): Promise<void> {
    const current = (await this.rows.view('config')).entries.get(currentKey(id));
    const reports = (await this.instances.reports(id.env)).filter(({ row }) => failedNames(row).length > 0);
    const scope = { isNamed: () => false, canView: () => false };
    const { failed = 0, release } = await this.instances.progress(id, scope, reports);
    if (current === undefined || failed === 0) return;
    const { conditions, operations } = await auditOnce(this.client, id, release);
    if (operations.length === 0) return;
    const isCurrent = compare.modRevision(currentKey(id)).equals(current.modRevision);
    await this.writer.commit([...conditions, isCurrent, ...notDeleted(id)], operations);
  }
}

interface Writes {
  readonly conditions: readonly Comparison[];
  readonly operations: readonly Write[];
}

/**
 * Records a failed verdict, or a failure after the verdict. Reports may never show it, so the progress needs a row.
 * It writes nothing once one of the releases has been replaced.
 */
export async function observedFailureWrites(
  client: StoreClient,
  env: string,
  blamed: readonly NumberedRelease[],
  at: number,
): Promise<Writes> {
  const releases = blamed.map(({ app, namespace, release }) => ({ app, namespace, release }));
  if (!(await areCurrent(client, env, releases))) return { conditions: [], operations: [] };
  const marks = releases.map(async ({ release, ...ref }): Promise<Writes> => {
    const id = { env, ...ref };
    const { conditions, operations } = await auditOnce(client, id, release);
    const text = JSON.stringify({ release, at, blamed: releases.length > 1 ? releases : undefined });
    return { conditions, operations: [...operations, op.put(observedFailureKey(id), text)] };
  });
  const parts = await Promise.all(marks);
  return {
    conditions: parts.flatMap((part) => part.conditions),
    operations: parts.flatMap((part) => part.operations),
  };
}

export async function areCurrent(
  { kv }: StoreClient,
  env: string,
  releases: readonly NumberedRelease[],
): Promise<boolean> {
  const results = releases.map(async ({ app, namespace, release }) => {
    const current = await kv.get(currentKey({ env, app, namespace }));
    return current !== null && String(decodeCurrent(current.text).release) === release;
  });
  return !(await Promise.all(results)).includes(false);
}

async function auditOnce({ kv }: StoreClient, id: NamespaceId, release: string): Promise<Writes> {
  const mark = await kv.get(markKey(id));
  if (mark?.text === release) return { conditions: [], operations: [] };
  return {
    conditions: [compare.modRevision(markKey(id)).equals(mark?.modRevision ?? 0n)],
    operations: [
      op.put(markKey(id), release),
      audited(centerActor, { action: 'release-failed', ...id, detail: release }),
    ],
  };
}

/** It is purged with its namespace. */
function markKey(id: NamespaceId): string {
  return `${fleetRoot}${appPath(id)}${encodeSegment(id.namespace, 'namespace')}/failed`;
}

function suspects({ entries, changed }: StateView<LiveRow>, isFirst: boolean): readonly NamespaceId[] {
  const rows = [...(isFirst ? entries.keys() : changed)].flatMap((key) => entries.get(key)?.value ?? []);
  return ofKind(rows, 'instance').flatMap(({ key, row }) =>
    failedNames(row).map((name) => ({ env: key.id.env, ...parseRef(name) })),
  );
}
