import { escapeScopedName, unescapeScopedName } from '@conclave/config-model';
import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from '../base/errors.js';
import { type Location } from '../concurrency/claims/scopes.js';

export interface ServiceInstance {
  readonly service: string;
  readonly id: string;
  /** The address of the instance, for example `http://10.0.0.7:3000`. */
  readonly address: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly healthy: boolean;
}

/** The part of an instance that is stored in the value. Service and id are in the key. */
export type InstanceBody = Omit<ServiceInstance, 'service' | 'id'>;

/** @throws InvalidArgumentError for an empty id. */
export function instanceKey({ name: service, prefix }: Location, id: string): string {
  if (id === '')
    throw new InvalidArgumentError(`service '${service}': the id is empty; omit it to get a generated one`);
  return prefix + escapeScopedName(id);
}

/** The value contains a format version, so that later formats can be recognised. */
export function encodeInstance(body: InstanceBody): string {
  return JSON.stringify({ v: 1, ...body });
}

/** @throws Error when the value is not an instance of this format. */
export function decodeInstance(
  { name: service, prefix }: Location,
  key: string,
  value: Uint8Array,
): ServiceInstance {
  const parsed: unknown = JSON.parse(Buffer.from(value).toString('utf8'));
  if (!isInstanceValue(parsed)) throw new Error(`${key} holds no instance of format 1`);
  const { address, metadata, healthy } = parsed;
  const id = unescapeScopedName(key.slice(prefix.length));
  return Object.freeze({ service, id, address, metadata: Object.freeze(metadata), healthy });
}

/** @param parsed the JSON value of a key. */
export function isInstanceValue(parsed: unknown): parsed is InstanceBody {
  const body = typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : {};
  const { v, address, metadata, healthy } = body;
  return v === 1 && typeof address === 'string' && typeof healthy === 'boolean' && isTextRecord(metadata);
}

function isTextRecord(value: unknown): value is Record<string, string> {
  return (
    typeof value === 'object' &&
    value !== null &&
    Object.values(value).every((text) => typeof text === 'string')
  );
}
