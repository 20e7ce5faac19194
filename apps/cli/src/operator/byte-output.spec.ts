import { isUtf8 } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type InteractiveTerminal } from '../terminal.js';
import { BytePrinter, textOf } from './byte-output.js';

const pieces = fc.oneof(
  fc.uint8Array(),
  fc.string({ unit: 'binary' }).map((text) => Buffer.from(text)),
);
const anyBytes = fc.array(pieces).map((parts) => Buffer.concat(parts));

it('writes only valid text without control characters to a terminal', async () => {
  const property = fc.property(anyBytes, (bytes) => {
    const written: Uint8Array[] = [];
    const terminal = { isOutputTerminal: true, write: (part: Uint8Array) => void written.push(part) };
    const printer = new BytePrinter(terminal as InteractiveTerminal);
    printer.key(bytes);
    printer.soleValue(bytes);
    const [key = '', value = ''] = written.map(String);
    expect(written.every((part) => isUtf8(part))).toBe(true);
    expect(key.slice(0, -1) + value.replace(/\r?\n|\t/g, '')).not.toMatch(/\p{Cc}/u);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it('keeps valid characters next to invalid bytes', () => {
  expect(textOf(Buffer.concat([Buffer.of(0xe4), Buffer.from('你😀'), Buffer.of(0xf0, 0x9f)]))).toBe(
    '\\xe4你😀\\xf0\\x9f',
  );
});
