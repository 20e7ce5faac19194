import { convertScalar, type Scalar } from '@conclave/config-model';
import { scalarTypes } from './declared-types.js';

const decimal = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const integer = /^[+-]?\d+$/;

export function isScalarType(type: unknown): boolean {
  return scalarTypes.has(type) || type === BigInt;
}

/** Converts every accepted spelling. Undefined for any other value. */
export function asScalar(value: unknown, type: unknown): Scalar | bigint | undefined {
  if (typeof value === 'bigint') return type === BigInt ? value : asScalar(String(value), type);
  const scalarType = scalarTypes.get(type);
  if (scalarType !== undefined) return convertScalar(value as Scalar, scalarType);
  if (Number.isSafeInteger(value)) return BigInt(value as number);
  return typeof value === 'string' && integer.test(value.trim()) ? BigInt(value) : undefined;
}

/** Converts only text that can have no other meaning in a union, unlike `off` or `1` for a boolean. */
export function asUnionMember(value: unknown, type: unknown): unknown {
  if (type === BigInt) return asScalar(value, type) ?? value;
  if (typeof value !== 'string') return value;
  const text = value.trim();
  if (type === Number && decimal.test(text)) return Number(text);
  if (type === Boolean && (text === 'true' || text === 'false')) return text === 'true';
  return value;
}
