import { InvalidJson } from './json-splitter.js';

/** The number of digits that a double always holds exactly. */
const exactDigits = 15;
/** A 64-bit field needs no larger exponent. A number beyond it is too large for any message. */
const exponentMax = 30;
/** A reviver makes parsing several times slower, and few requests need one. */
const possiblyLongNumber = /[:,[]\s*-?(?:\d{16}|\d+[eE.])/;

/**
 * Parses JSON like `JSON.parse`, but exactly. Integers that a double cannot hold become texts of their
 * digits, which is the other way to write 64-bit fields in JSON.
 *
 * @throws InvalidJson when the text is not JSON.
 */
export function parseExactJson(text: string): unknown {
  try {
    return JSON.parse(text, possiblyLongNumber.test(text) ? keepLongInteger : undefined);
  } catch (error) {
    if (error instanceof SyntaxError) throw new InvalidJson(`invalid JSON: ${error.message}`);
    throw error;
  }
}

function keepLongInteger(_key: string, value: unknown, context?: { readonly source: string }): unknown {
  return typeof value === 'number' ? (exactInteger(context!.source) ?? value) : value;
}

/** The digits of an integer that is too long for a double; undefined for all other numbers. */
function exactInteger(number: string): string | undefined {
  const match = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([-+]?\d{1,4}))?$/.exec(number);
  if (match === null) return undefined;
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = match;
  const shift = Number(exponent);
  if (Math.abs(shift) > exponentMax || whole.length + fraction.length <= exactDigits - Math.max(shift, 0))
    return undefined;
  const moved = shift >= 0 ? fraction.padEnd(shift, '0').slice(0, shift) : '';
  const kept = shift >= 0 ? whole + moved : whole.slice(0, shift);
  const dropped = shift >= 0 ? fraction.slice(shift) : whole.slice(shift) + fraction;
  if (kept === '' || /[^0]/.test(dropped)) return undefined;
  const digits = kept.replace(/^0+(?=\d)/, '');
  return digits.length > exactDigits ? sign + digits : undefined;
}
