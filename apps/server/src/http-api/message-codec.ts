import { Buffer } from 'node:buffer';
import {
  createFileRegistry,
  type DescMessage,
  type DescMethod,
  fromBinary,
  fromJson,
  type JsonValue,
  type Registry,
  toBinary,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { fileDescriptorSet } from '@conclave/protocol';
import { parseExactJson } from './exact-json.js';
import { checkBytes } from './json-bytes.js';
import { InvalidJson } from './json-splitter.js';
import { JsonWriter } from './json-writer.js';

/**
 * Converts the messages of one method between JSON and their encoding, by protobuf's canonical mapping with
 * etcd's options.
 */
export interface MethodCodec {
  /** The gRPC path of the method. */
  readonly path: string;
  readonly kind: DescMethod['methodKind'];
  /**
   * Converts JSON into an encoded request. Field names may be as declared or in lowerCamelCase; unknown ones
   * are ignored.
   * @throws InvalidJson when the text is not JSON or does not fit the message.
   */
  encodeRequest(json: string): Uint8Array;
  /**
   * Converts encoded responses into JSON: declared field names, no default values, 64-bit numbers as strings,
   * bytes in base64.
   */
  readonly responses: JsonWriter;
}

/** Makes the codecs of all methods, keyed by gRPC path, from the descriptors of the .proto files. */
export function createMethodCodecs(): ReadonlyMap<string, MethodCodec> {
  const registry = createFileRegistry(
    fromBinary(FileDescriptorSetSchema, Buffer.from(fileDescriptorSet, 'base64')),
  );
  const codecs = new Map<string, MethodCodec>();
  for (const type of registry) {
    if (type.kind !== 'service') continue;
    for (const method of type.methods) {
      const path = `/${type.typeName}/${method.name}`;
      codecs.set(path, new DescriptorCodec(path, method, registry));
    }
  }
  return codecs;
}

class DescriptorCodec implements MethodCodec {
  readonly kind: DescMethod['methodKind'];
  private readonly input: DescMessage;
  readonly responses: JsonWriter;

  constructor(
    readonly path: string,
    method: DescMethod,
    private readonly registry: Registry,
  ) {
    this.kind = method.methodKind;
    this.input = method.input;
    this.responses = new JsonWriter(method.output);
  }

  encodeRequest(json: string): Uint8Array {
    const value = parseExactJson(json) as JsonValue;
    checkBytes(this.input, value);
    try {
      return toBinary(
        this.input,
        fromJson(this.input, value, { ignoreUnknownFields: true, registry: this.registry }),
      );
    } catch (error) {
      throw new InvalidJson(error instanceof Error ? error.message : String(error), { cause: error });
    }
  }
}
