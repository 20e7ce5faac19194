// Prints the memory that full pages use, as a share of their limit. Run it with --expose-gc and a shape as JSON.
// It is a program of its own, because each collection takes long in the large heap of a test worker.
import { MemoryBackend } from '../backend/memory-backend.js';
import { KeyPages } from './key-pages.js';
import { KvParts } from './kv-parts.js';
import { MvccStore } from './mvcc-store.js';
import { PageReader } from './page-reader.js';

type Shape = Record<'ranges' | 'rows' | 'nameBytes' | 'writes', number>;

const { ranges, rows, nameBytes, writes } = JSON.parse(process.argv[2]!) as Shape;
const bytesMax = 4 * 1024 * 1024;
const store = MvccStore.open(new MemoryBackend());
const reader = new PageReader(store.backend, store.view);
const pages = new KeyPages(reader, bytesMax);

/** Like a decoded key, and unlike a concatenation, the result shares no memory with other strings. */
function name(at: number, suffix: string): string {
  return Buffer.from(String(at).padStart(nameBytes, '0') + suffix, 'latin1').toString('latin1');
}

function usedBytes(): number {
  // The second collection waits until the first one's buffers are freed.
  gc!();
  gc!();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function fillAndClear(): number {
  for (let at = 0; at < ranges; at++) {
    const page = reader.read(name(at, '/'), name(at, '0'), store.currentRevision, 100);
    if (rows > 0) page.addValues(new KvParts(), store.view, 0, rows);
    pages.keep(page);
  }
  for (let at = 0; at < ranges * writes; at++) pages.changed(name(at % ranges, `/${at}`));
  const filled = usedBytes();
  pages.clear();
  return (filled - usedBytes()) / bytesMax;
}

const txn = store.begin();
for (let at = 0; at < ranges * rows; at++) txn.put(name(at, '/holder'), Buffer.alloc(50), 0n);
txn.end();
// A collection can also free what the start has left, hence the median.
const ratios = Array.from({ length: 5 }, fillAndClear).sort((a, b) => a - b);
process.stdout.write(String(ratios[2]));
