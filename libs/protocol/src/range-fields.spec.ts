import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RangeRequest } from './generated/rpc.js';
import { bytes, int64 } from './messages.fixture.js';
import { RangeFields } from './range-fields.js';
import { MalformedMessageError } from './wire-reader.js';

const request = fc.record({
  key: bytes(300),
  range_end: bytes(40),
  limit: int64,
  revision: int64,
  sort_order: fc.constantFrom(0, 1, 2, 7, -1),
  sort_target: fc.constantFrom(0, 1, 4, 5, -2),
  serializable: fc.boolean(),
  keys_only: fc.boolean(),
  count_only: fc.boolean(),
  min_mod_revision: int64,
  max_mod_revision: int64,
  min_create_revision: int64,
  max_create_revision: int64,
});

function counted(value: bigint): number {
  const most = BigInt(Number.MAX_SAFE_INTEGER);
  return Number(value < 0n ? 0n : value > most ? most : value);
}

/** What the fields have to be for a message that the generated decoder has read. */
function expected(message: RangeRequest): object {
  return {
    key: message.key.toString('latin1'),
    rangeEnd: message.range_end.toString('latin1'),
    limit: counted(message.limit),
    revision: counted(message.revision),
    sortOrder: message.sort_order,
    sortTarget: message.sort_target,
    serializable: message.serializable,
    keysOnly: message.keys_only,
    countOnly: message.count_only,
    minModRevision: counted(message.min_mod_revision),
    maxModRevision: counted(message.max_mod_revision),
    minCreateRevision: counted(message.min_create_revision),
    maxCreateRevision: counted(message.max_create_revision),
  };
}

describe('RangeFields', () => {
  const fields = new RangeFields();

  it('reads what the generated decoder reads', async () => {
    await fc.assert(
      fc.property(request, (message) => {
        const encoded = RangeRequest.encode(message as RangeRequest).finish();
        const { key, rangeEnd } = fields.read(encoded);
        expect({ ...fields, key, rangeEnd }).toMatchObject(expected(RangeRequest.decode(encoded)));
      }),
    );
  });

  it('agrees with the generated decoder on any bytes, or refuses them as malformed', async () => {
    const field = fc.tuple(
      fc.integer({ min: 1, max: 15 }),
      fc.constantFrom(0, 0, 0, 2),
      fc.uint8Array({ maxLength: 12 }),
    );
    const fieldBytes = field.map(([number, type, rest]) => [number * 8 + type, ...rest]);
    const anyBytes = fc.oneof(
      fc.uint8Array({ maxLength: 40 }),
      fc.array(fieldBytes, { maxLength: 4 }).map((parts) => Uint8Array.from(parts.flat())),
    );
    let read = 0;
    await fc.assert(
      fc.property(anyBytes, (given) => {
        try {
          fields.read(given);
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedMessageError);
          return;
        }
        read++;
        const { key, rangeEnd } = fields;
        expect({ ...fields, key, rangeEnd }).toMatchObject(expected(RangeRequest.decode(given)));
      }),
      { numRuns: 3_000 },
    );
    expect(read).toBeGreaterThan(100);
  });
});
