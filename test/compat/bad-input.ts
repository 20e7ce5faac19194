import {
  create,
  createFileRegistry,
  type DescField,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type Message,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { fileDescriptorSet } from '@conclave/protocol';
import { type Chance } from './chance.js';

/** Whole numbers at the limits of conversions, sums and checks. */
const edges = [
  0n,
  1n,
  2n,
  5n,
  127n,
  2n ** 31n - 1n,
  2n ** 31n,
  2n ** 32n,
  2n ** 53n - 1n,
  2n ** 53n,
  2n ** 53n + 1n,
  9_000_000_000n,
  2n ** 62n,
  2n ** 63n - 1n,
];
/** No text may be a valid peer URL. Adding a member with it would cost the cluster its quorum. */
const texts = ['', '\0', 'a', 'a', 'a', 'b', 'a\0', '\xff', '\xff\xff', 'http://', 'x'.repeat(300)];

/** All methods of the protocol, by their gRPC paths. */
export function allMethods(): readonly { readonly path: string; readonly method: DescMethod }[] {
  const registry = createFileRegistry(
    fromBinary(FileDescriptorSetSchema, Buffer.from(fileDescriptorSet, 'base64')),
  );
  return [...registry].flatMap((type) =>
    type.kind === 'service'
      ? type.methods.map((method) => ({ path: `/${type.typeName}/${method.name}`, method }))
      : [],
  );
}

/** Makes a request of this type with values at the limits. Sometimes its bytes are damaged. */
export function badRequest(chance: Chance, input: DescMessage): Buffer {
  const bytes = Buffer.from(toBinary(input, randomMessage(chance, input, 0)));
  if (!chance.chance(0.15)) return bytes;
  if (chance.chance(0.3))
    return Buffer.from(Array.from({ length: chance.below(40) }, () => chance.below(256)));
  for (let count = chance.below(4); count >= 0 && bytes.length > 0; count--)
    bytes[chance.below(bytes.length)] = chance.below(256);
  return bytes.subarray(0, chance.chance(0.5) ? bytes.length : chance.below(bytes.length + 1));
}

function randomMessage(chance: Chance, type: DescMessage, depth: number): Message {
  const message = create(type);
  for (const field of type.fields) {
    if (chance.chance(field.oneof === undefined ? 0.5 : 0.7) || depth > 3) continue;
    const value =
      field.fieldKind === 'list'
        ? Array.from({ length: chance.below(4) }, () => randomValue(chance, field, depth))
        : randomValue(chance, field, depth);
    const target = message as unknown as Record<string, unknown>;
    if (field.oneof === undefined) target[field.localName] = value;
    else target[field.oneof.localName] = { case: field.localName, value };
  }
  return message;
}

function randomValue(chance: Chance, field: DescField, depth: number): unknown {
  if (field.message !== undefined) return randomMessage(chance, field.message, depth + 1);
  if (field.enum !== undefined) return chance.pick([0, 1, 2, 3, 4, 5, -1, 2 ** 31 - 1, -(2 ** 31)]);
  const number = chance.pick(edges);
  switch (field.scalar) {
    case ScalarType.BYTES:
      return Buffer.from(chance.pick(texts), 'latin1');
    case ScalarType.STRING:
      return chance.pick(texts);
    case ScalarType.BOOL:
      return chance.chance(0.5);
    case ScalarType.UINT64:
      return chance.chance(0.2) ? 2n ** 64n - 1n : number;
    case ScalarType.UINT32:
      return Number(BigInt.asUintN(32, number));
    case ScalarType.INT64:
      return chance.chance(0.3) ? -number - (chance.chance(0.3) ? 1n : 0n) : number;
    default:
      return Number(BigInt.asIntN(31, number));
  }
}
