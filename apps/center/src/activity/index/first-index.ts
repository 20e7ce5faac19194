import { type MigrationInterface, type QueryRunner } from 'typeorm';

const columns = {
  indexed_text: ['source', 'kind', 'env', 'app', 'namespace', 'path', 'release', 'text', 'name', 'folded'],
  indexed_change: ['source', 'compared', 'env', 'app', 'namespace', 'release', 'path'],
  indexed_audit: ['source', 'entry', 'actor', 'action', 'env', 'app', 'namespace', 'release'],
} as const;

const indexes = {
  indexed_text_name: 'indexed_text (name)',
  indexed_text_source: 'indexed_text (source)',
  indexed_change_source: 'indexed_change (source)',
  indexed_change_compared: 'indexed_change (compared)',
  indexed_change_release: 'indexed_change (env, app, namespace, release)',
  indexed_audit_source: 'indexed_audit (source)',
  indexed_audit_entry: 'indexed_audit (entry)',
} as const;

/** Creates the empty tables of the index. */
export class FirstIndex1798000000000 implements MigrationInterface {
  readonly name = 'FirstIndex1798000000000';

  async up(runner: QueryRunner): Promise<void> {
    const isPostgres = runner.connection.options.type === 'postgres';
    // With this collation, ids and revisions sort by their bytes, whatever the language of the database.
    const text = isPostgres ? 'text COLLATE "C" NOT NULL' : 'text NOT NULL';
    const id = isPostgres ? 'serial PRIMARY KEY' : 'integer PRIMARY KEY AUTOINCREMENT NOT NULL';
    await runner.query(
      `CREATE TABLE index_position (id integer PRIMARY KEY NOT NULL, cluster_id ${text}, revision ${text})`,
    );
    await runner.query(`INSERT INTO index_position VALUES (1, '', '')`);
    for (const [table, names] of Object.entries(columns)) {
      await runner.query(
        `CREATE TABLE ${table} (id ${id}, ${names.map((name) => `${name} ${text}`).join(', ')})`,
      );
    }
    for (const [name, place] of Object.entries(indexes))
      await runner.query(`CREATE INDEX ${name} ON ${place}`);
  }

  async down(runner: QueryRunner): Promise<void> {
    for (const table of ['index_position', ...Object.keys(columns)])
      await runner.query(`DROP TABLE ${table}`);
  }
}
