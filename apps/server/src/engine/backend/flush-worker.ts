/** The program of the flush thread. It writes one generation after the other. */
import { parentPort } from 'node:worker_threads';
import { assert } from '../platform/assert.js';
import { type FlushAnswer, type FlushRequest, type FlushThreadData } from './flush-message.js';
import { asBackendError } from './lmdb-error.js';
import { LmdbWriter } from './lmdb-writer.js';
import { lowerThreadPriority } from './lmdb-thread-priority.js';

assert(parentPort !== null, 'the flush thread is a thread');
const port = parentPort;

lowerThreadPriority();

function answer(message: FlushAnswer): void {
  port.postMessage(message);
}

function fail(error: unknown, path: string): void {
  const { code, message } = asBackendError(error, path);
  answer({ kind: 'failed', code, message });
}

function serve(writer: LmdbWriter, request: FlushRequest): void {
  switch (request.kind) {
    case 'flush': {
      const { chunks, mark } = request;
      const startedAt = performance.now();
      const figures = writer.write(chunks, mark);
      return answer({ kind: 'flushed', figures, milliseconds: performance.now() - startedAt });
    }
    case 'close':
      void writer.close().finally(() => port.close());
  }
}

port.once('message', (file: FlushThreadData) => {
  if (file === undefined) return;
  try {
    const writer = new LmdbWriter(file);
    port.on('message', (request: FlushRequest) => {
      try {
        serve(writer, request);
      } catch (error) {
        fail(error, file.path);
      }
    });
    answer({ kind: 'opened' });
  } catch (error) {
    fail(error, file.path);
  }
});
