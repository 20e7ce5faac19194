// The thread that converts long JSON requests, so that they never delay heartbeats.
import { parentPort } from 'node:worker_threads';
import { assert } from '../engine/platform/assert.js';
import { type ConversionAnswer, type ConversionRequest } from './conversion-message.js';
import { InvalidJson } from './json-splitter.js';
import { createMethodCodecs } from './message-codec.js';

const codecs = createMethodCodecs();

function convert({ path, json }: ConversionRequest): ConversionAnswer {
  const codec = codecs.get(path);
  assert(codec !== undefined, 'both threads know the same methods');
  try {
    return { message: codec.encodeRequest(json) };
  } catch (error) {
    if (error instanceof InvalidJson) return { invalid: error.message };
    throw error;
  }
}

parentPort?.on('message', (request: ConversionRequest) => parentPort?.postMessage(convert(request)));
