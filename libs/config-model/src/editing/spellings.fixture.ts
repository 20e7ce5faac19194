import { type ConfigTree, type ConfigValue, isCollection, isTree } from '../value.js';

/** Writes a tree in one of the many ways that a user might, independently of the editor's rendering. */
export class Speller {
  /** Each comment with the path of the value that it is in or behind. */
  readonly comments = new Map<string, string>();
  private used = 0;

  constructor(private readonly choices: readonly number[]) {}

  pick<T>(...options: T[]): T {
    return options[this.choices[this.used++ % this.choices.length]! % options.length]!;
  }

  json(tree: ConfigTree): string {
    return JSON.stringify(this.dotted(tree), undefined, this.pick<string | number>(0, 2, 4, '\t'));
  }

  yaml(tree: ConfigTree): string {
    return this.pick('', '---\n') + this.block(this.dotted(tree), '', '') + this.pick('', '\n...');
  }

  properties(values: ReadonlyMap<string, string>): string {
    const escape = (text: string): string =>
      text.replace(/[^\w.]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
    const lines = [...values].map(([path, value]) => {
      const separator = this.pick('=', ' = ', ':', ' ', value === '' ? '' : '=\\\n  ');
      return `${this.comment('')}\n${this.pick('', '  ')}${escape(path)}${separator}${escape(value)}`;
    });
    return lines.join('\n');
  }

  /** Moves some members of nested maps up, as dotted keys. */
  private dotted(value: ConfigValue): ConfigValue {
    if (!isCollection(value)) return value;
    if (!isTree(value)) return value.map((item) => this.dotted(item));
    const members = Object.entries(value).flatMap(([key, member]): [string, ConfigValue][] => {
      const child = this.dotted(member);
      const nested = isTree(child) ? Object.entries(child) : [];
      const moved = nested.splice(0, this.pick(0, 0, 1, 9));
      if (moved.length === 0) return [[key, child]];
      const flat = moved.map(([name, each]): [string, ConfigValue] => [`${key}.${name}`, each]);
      return nested.length === 0 ? flat : [...flat, [key, Object.fromEntries(nested)]];
    });
    return Object.fromEntries(members);
  }

  private block(collection: ConfigValue, indent: string, above: string): string {
    const lines = Object.entries(collection as ConfigTree).map(([key, value], at) => {
      const path = above === '' ? key : `${above}.${key}`;
      const before = at > 0 && this.pick(true, false) ? `${this.comment(above).trim()}\n` : '';
      const head = before + indent + (isTree(collection) ? `${this.scalar(key)}:` : '-');
      if (value === null && this.pick(true, false)) return head + this.comment(path);
      if (value === 'word' && this.pick(true, false))
        return `${head} >-${this.comment(path)}\n${indent}      word`;
      if (!isCollection(value) || Object.keys(value).length === 0 || this.pick(false, false, true)) {
        return `${head} ${this.flow(value, `${indent}  `, path)}${this.comment(path)}`;
      }
      if (!isTree(collection) && this.pick(true, false)) {
        return `${head} ${this.block(value, `${indent}  `, path).trimStart()}`;
      }
      const step = this.pick('  ', isTree(collection) && !isTree(value) ? '' : '    ');
      return `${head}${this.pick('', ' &anchor')}${this.comment(path)}\n${this.block(value, indent + step, path)}`;
    });
    return lines.join('\n');
  }

  private flow(value: ConfigValue, indent: string, above: string): string {
    if (!isCollection(value)) {
      return this.pick('', '', '&anchor ', typeof value === 'string' ? '!!str ' : '') + this.scalar(value);
    }
    const isMultiline = this.pick(false, true);
    const items = Object.entries(value).map(([key, child], at, { length }) => {
      const path = `${above}.${key}`;
      const comma = at < length - 1 ? ',' : this.pick('', ',');
      const item = (isTree(value) ? `${this.scalar(key)}: ` : '') + this.flow(child, indent, path) + comma;
      return isMultiline ? `\n${indent}${item}${this.comment(path)}` : this.pick('', ' ') + item;
    });
    const inner = items.join('') + (isMultiline ? `\n${indent}` : '');
    return isTree(value) ? `{${inner}}` : `[${inner}]`;
  }

  private scalar(value: ConfigValue): string {
    if (typeof value !== 'string' || !/^(?!true)[a-z_][\w. ]*$/.test(value)) return JSON.stringify(value);
    return this.pick(value, value, `'${value}'`, `"${value}"`);
  }

  private comment(path: string): string {
    if (this.pick(true, false)) return '';
    const text = `# note ${this.comments.size};`;
    this.comments.set(text, path);
    return ` ${text}`;
  }
}
