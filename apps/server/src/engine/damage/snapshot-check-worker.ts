/** The thread that checks the rows of one snapshot. It exits with an error if the file cannot be opened. */
import { rmSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { inspectLmdb } from '../backend/lmdb-inspection.js';
import { lowerThreadPriority } from '../backend/lmdb-thread-priority.js';
import { findDamage } from './row-scan.js';

const path = workerData as string;
lowerThreadPriority();
void inspectLmdb(path, ({ rows }) => findDamage(rows))
  .finally(() => rmSync(`${path}-lock`, { force: true }))
  .then((problems) => parentPort?.postMessage(problems));
