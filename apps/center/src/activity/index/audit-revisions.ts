import { type ConclaveClient, op } from '@conclave/client';
import { encodeNumber } from '@conclave/config-model';
import { type DataSource, type MigrationInterface, type QueryRunner } from 'typeorm';
import { IndexedAudit } from './entities/indexed-audit.js';

/** Below the default limit of 128 operations per store transaction. */
const batchSize = 100;

/** Adds the revision to audit rows. */
export class AuditRevisions1798300000000 implements MigrationInterface {
  readonly name = 'AuditRevisions1798300000000';

  async up(runner: QueryRunner): Promise<void> {
    const text = runner.connection.options.type === 'postgres' ? 'text COLLATE "C"' : 'text';
    await runner.query(`ALTER TABLE indexed_audit ADD COLUMN revision ${text} NOT NULL DEFAULT ''`);
    await runner.query('CREATE INDEX indexed_audit_revision ON indexed_audit (revision, entry)');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('DROP INDEX indexed_audit_revision');
    await runner.query('ALTER TABLE indexed_audit DROP COLUMN revision');
  }
}

/** Fills in the revisions of rows that an earlier release indexed, newest first. */
export async function backfillAuditRevisions(
  { kv }: Pick<ConclaveClient, 'kv'>,
  database: DataSource,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const rows = await database.manager.find(IndexedAudit, {
      where: { revision: '' },
      order: { entry: 'DESC' },
      take: batchSize,
    });
    if (rows.length === 0) return;
    const keys = [...new Set(rows.map(({ source }) => source))];
    const { results } = await kv
      .txn()
      .do(...keys.map((key) => op.get(key)))
      .commit();
    const entries = results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
    const revisions = new Map(entries.map(({ key, modRevision }) => [key, modRevision]));
    await database.transaction(async (manager) => {
      // A missing entry has expired. The projector deletes its rows when it catches up.
      for (const source of keys)
        await manager.update(
          IndexedAudit,
          { source },
          { revision: encodeNumber(revisions.get(source) ?? 0n) },
        );
    });
  }
}
