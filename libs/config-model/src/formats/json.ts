import { ConfigModelError, type Position } from '../error.js';
import { LimitError } from '../limits.js';
import { type ConfigValue, setMember } from '../value.js';
import { type MemberNotes } from './objection.js';
import { mostDepth, tooDeepMessage } from './path.js';
import { positionsIn } from './position.js';

/**
 * Parses strict JSON (RFC 8259). It also refuses duplicate members, and integers that `number` cannot hold
 * exactly.
 *
 * @throws ConfigModelError `invalid-document` with the position.
 */
export function parseJson(text: string, note?: MemberNotes): ConfigValue {
  return new JsonReader(text, note).document();
}

const numberPattern = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const stringPattern = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;
const spacePattern = /[ \t\n\r]*/y;
const literals: readonly (readonly [string, ConfigValue])[] = [
  ['true', true],
  ['false', false],
  ['null', null],
];

class JsonReader {
  private at = 0;
  private readonly positionAt: (offset: number) => Position;

  constructor(
    private readonly text: string,
    private readonly note: MemberNotes | undefined,
  ) {
    this.positionAt = positionsIn(text);
  }

  document(): ConfigValue {
    const value = this.value(0);
    if (this.at < this.text.length) throw this.error('unexpected content after the end of the document');
    return value;
  }

  private value(depth: number): ConfigValue {
    if (depth > mostDepth) throw new LimitError(tooDeepMessage, this.positionAt(this.at));
    this.space();
    const character = this.text[this.at];
    let value: ConfigValue;
    if (character === '{') value = this.object(depth);
    else if (character === '[') value = this.array(depth);
    else if (character === '"') value = this.string();
    else value = this.scalar();
    this.space();
    return value;
  }

  private object(depth: number): ConfigValue {
    const object: Record<string, ConfigValue> = {};
    this.at += 1;
    this.space();
    if (this.take('}')) return object;
    do {
      this.space();
      const start = this.at;
      if (this.text[this.at] !== '"') throw this.error('expected a key in double quotes');
      const name = this.string();
      if (Object.hasOwn(object, name)) throw this.error(`duplicate key '${name}'`, start);
      this.space();
      if (!this.take(':')) throw this.error("expected ':' after the key");
      this.note?.(object, name, () => this.positionAt(start));
      setMember(object, name, this.value(depth + 1));
    } while (this.take(','));
    if (!this.take('}')) throw this.error("expected ',' or '}'");
    return object;
  }

  private array(depth: number): ConfigValue {
    const items: ConfigValue[] = [];
    this.at += 1;
    this.space();
    if (this.take(']')) return items;
    do items.push(this.value(depth + 1));
    while (this.take(','));
    if (!this.take(']')) throw this.error("expected ',' or ']'");
    return items;
  }

  private string(): string {
    const source = this.match(stringPattern);
    if (source === undefined)
      throw this.error('the string is unterminated, or contains an invalid escape or control character');
    return JSON.parse(source) as string;
  }

  private scalar(): ConfigValue {
    for (const [name, value] of literals) {
      if (this.text.startsWith(name, this.at)) {
        this.at += name.length;
        return value;
      }
    }
    const start = this.at;
    const source = this.match(numberPattern);
    if (source === undefined)
      throw this.error(this.at < this.text.length ? 'expected a value' : 'unexpected end of the document');
    const value = Number(source);
    if (!isExact(value, source)) {
      throw this.error('the number cannot be stored exactly; write it in double quotes', start);
    }
    return value;
  }

  private match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text)?.[0];
    if (found !== undefined) this.at += found.length;
    return found;
  }

  private space(): void {
    this.match(spacePattern);
  }

  private take(character: string): boolean {
    if (this.text[this.at] !== character) return false;
    this.at += 1;
    return true;
  }

  private error(message: string, at = this.at): ConfigModelError {
    return new ConfigModelError('invalid-document', message, this.positionAt(at));
  }
}

export function isExact(value: number, source: string): boolean {
  if (!Number.isFinite(value)) return false;
  return !/^-?\d+$/.test(source) || Number.isSafeInteger(value);
}
