import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from '../base/errors.js';
import { segment } from '../concurrency/lock-names.js';

export interface ServiceInstance {
  readonly service: string;
  readonly id: string;
  /** The address at which the instance answers, for example `http://10.0.0.7:3000`. */
  readonly address: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly healthy: boolean;
}

/** The part of an instance that is stored in the value. Service and id are in the key. */
export type InstanceBody = Omit<ServiceInstance, 'service' | 'id'>;

/**
 * The prefix under which the instances of a service register. @throws InvalidArgumentError for an empty name.
 */
export function servicePrefix(service: string): string {
  if (service === '')
    throw new InvalidArgumentError('service: the name is empty; it needs at least one character');
  return `services/${segment(service)}/`;
}

/** @throws InvalidArgumentError for an empty id. */
export function instanceKey(service: string, id: string): string {
  if (id === '')
    throw new InvalidArgumentError(`service '${service}': the id is empty; omit it to get a generated one`);
  return servicePrefix(service) + segment(id);
}

/** The value contains a format version, so that later formats can be recognised. */
export function encodeInstance(body: InstanceBody): string {
  return JSON.stringify({ v: 1, ...body });
}

/** @throws Error when the value is not an instance of this format. */
export function decodeInstance(service: string, key: string, value: Uint8Array): ServiceInstance {
  const parsed: unknown = JSON.parse(Buffer.from(value).toString('utf8'));
  const body = typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : {};
  const { v, address, metadata, healthy } = body;
  if (v !== 1 || typeof address !== 'string' || typeof healthy !== 'boolean' || !isTextRecord(metadata)) {
    throw new Error(`${key} holds no instance of format 1`);
  }
  const id = unescape(key.slice(servicePrefix(service).length));
  return Object.freeze({ service, id, address, metadata: Object.freeze(metadata), healthy });
}

function isTextRecord(value: unknown): value is Record<string, string> {
  return (
    typeof value === 'object' &&
    value !== null &&
    Object.values(value).every((text) => typeof text === 'string')
  );
}

function unescape(name: string): string {
  return name.replaceAll('%2F', '/').replaceAll('%25', '%');
}
