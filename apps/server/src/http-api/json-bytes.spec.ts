import { createFileRegistry, type DescMessage, fromBinary, ScalarType } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { etcdserverpb, fileDescriptorSet } from '@conclave/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { InvalidJson } from './json-splitter.js';
import { createMethodCodecs } from './message-codec.js';

const codecs = createMethodCodecs();
const put = (value: string): Buffer => {
  const bytes = codecs.get('/etcdserverpb.KV/Put')!.encodeRequest(JSON.stringify({ value }));
  return etcdserverpb.PutRequest.decode(bytes).value;
};

describe('bytes in JSON', () => {
  it('are the same in both alphabets, with and without padding, and over several lines', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (content) => {
        const bytes = Buffer.from(content);
        const standard = bytes.toString('base64');
        const url = bytes.toString('base64url');
        const forms = [standard, standard.replace(/=/g, ''), url, url.padEnd(standard.length, '=')];
        for (const form of forms) {
          expect(put(form)).toEqual(bytes);
          expect(put(form.replace(/.{7}/g, '$&\r\n'))).toEqual(bytes);
        }
      }),
    );
  });

  it.each(['hello world', 'hello', 'a', 'YQ=', 'YQ===', 'Y=Q=', '=', '+_8=', ' YQ==', 'YQ==YQ==', 'é'])(
    'are refused when they are %j',
    (text) => {
      expect(() => put(text)).toThrow(InvalidJson);
    },
  );

  it('tell the field and what to write instead', () => {
    expect(() => put('hello world')).toThrow(
      'invalid value for field PutRequest.value: bytes must be base64-encoded; the string "hello world" encodes as "aGVsbG8gd29ybGQ="',
    );
  });

  it('are checked in every field of every request, under both names', () => {
    const registry = createFileRegistry(
      fromBinary(FileDescriptorSetSchema, Buffer.from(fileDescriptorSet, 'base64')),
    );
    let checked = 0;
    for (const [path, codec] of codecs) {
      const [, service, name] = path.split('/');
      const method = registry.getService(service!)!.methods.find((each) => each.name === name)!;
      for (const { json, field } of requestsWithText(method.input, [])) {
        expect(() => codec.encodeRequest(JSON.stringify(json)), path).toThrow(`field ${field}:`);
        checked++;
      }
    }
    expect(checked).toBeGreaterThan(40);
  });
});

/** For each field of type bytes in a message, requests with a text in that field. */
function* requestsWithText(
  message: DescMessage,
  above: readonly DescMessage[],
): Generator<{ readonly json: object; readonly field: string }> {
  if (above.includes(message)) return;
  for (const field of message.fields) {
    for (const name of new Set([field.name, field.jsonName])) {
      const wrap = (value: unknown): object => ({ [name]: field.fieldKind === 'list' ? [value] : value });
      if (field.scalar === ScalarType.BYTES) {
        yield { json: wrap('no base64'), field: `${message.name}.${field.name}` };
      } else if (field.message !== undefined) {
        for (const inner of requestsWithText(field.message, [...above, message]))
          yield { ...inner, json: wrap(inner.json) };
      }
    }
  }
}
