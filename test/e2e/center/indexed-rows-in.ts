import { openIndexDatabase } from '../../../apps/center/src/activity/index/index-database.js';

/** Reads all rows of an index as sorted lines, without their row numbers. */
export async function indexedRowsIn(place: string): Promise<readonly string[]> {
  const database = await openIndexDatabase(place);
  try {
    const lines: string[] = [];
    for (const { tableName, target } of database.reading.entityMetadatas) {
      const rows = await database.reading.getRepository(target).find();
      for (const { id: _number, ...row } of rows) lines.push(`${tableName} ${JSON.stringify(row)}`);
    }
    return lines.sort();
  } finally {
    await database.close();
  }
}
