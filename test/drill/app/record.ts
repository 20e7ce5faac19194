import { Pool } from 'pg';
import { type RowKind } from '../history.js';
import { processName, role } from './pod.js';

/** Independent of Nest, so that it works in every phase. One connection keeps the rows in order. */
const pool = new Pool({ connectionString: process.env['EVIDENCE_URL'], max: 1, allowExitOnIdle: true });

export async function record(kind: RowKind, subject = ''): Promise<void> {
  const values = [Date.now(), processName, role, kind, subject];
  await pool.query(
    'INSERT INTO evidence (at, process, role, kind, subject) VALUES ($1, $2, $3, $4, $5)',
    values,
  );
}
