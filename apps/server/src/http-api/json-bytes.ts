import { Buffer } from 'node:buffer';
import { type DescField, type DescMessage, type JsonValue, ScalarType } from '@bufbuild/protobuf';
import { InvalidJson } from './json-splitter.js';

/** Errors do not quote longer texts. */
const quotedCharactersMax = 60;

/**
 * Refuses a request if a field of type bytes has a text that is not base64. A lenient decoder would skip
 * invalid characters, and store other bytes than the caller meant.
 *
 * Everything that etcd's gateways accept is accepted: both alphabets, with or without padding, and line
 * breaks anywhere.
 *
 * @throws InvalidJson that names the field.
 */
export function checkBytes(message: DescMessage, value: JsonValue): void {
  // A value that is no object is refused later, by the conversion.
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
  for (const field of message.fields) {
    if (field.message === undefined && field.scalar !== ScalarType.BYTES) continue;
    for (const name of new Set([field.name, field.jsonName])) {
      if (Object.hasOwn(value, name)) checkField(field, value[name] as JsonValue);
    }
  }
}

function checkField(field: DescField, value: JsonValue): void {
  const elements = field.fieldKind === 'list' && Array.isArray(value) ? value : [value];
  for (const element of elements) {
    if (field.message !== undefined) checkBytes(field.message, element);
    else if (typeof element === 'string' && !isBase64(element))
      throw new InvalidJson(refusal(field, element));
  }
}

function isBase64(text: string): boolean {
  const compact = /[\r\n]/.test(text) ? text.replace(/[\r\n]+/g, '') : text;
  let end = compact.length;
  while (end > compact.length - 2 && compact[end - 1] === '=') end--;
  const digits = compact.slice(0, end);
  if (/[^A-Za-z0-9+/]/.test(digits) && /[^A-Za-z0-9_-]/.test(digits)) return false;
  return end === compact.length ? end % 4 !== 1 : compact.length % 4 === 0;
}

function refusal(field: DescField, text: string): string {
  const name = `${field.parent.name}.${field.name}`;
  const rule = `invalid value for field ${name}: bytes must be base64-encoded`;
  if (text.length > quotedCharactersMax) return rule;
  return `${rule}; the string ${JSON.stringify(text)} encodes as "${Buffer.from(text).toString('base64')}"`;
}
