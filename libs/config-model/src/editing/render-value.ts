import { stringify } from 'yaml';
import { type ConfigValue, isCollection, isTree } from '../value.js';

/** Formats JSON on one line, with a space after commas and colons. */
export function inlineJson(value: ConfigValue): string {
  if (!isCollection(value)) return JSON.stringify(value);
  if (!isTree(value)) return `[${value.map(inlineJson).join(', ')}]`;
  const members = Object.entries(value).map(
    ([key, member]) => `${JSON.stringify(key)}: ${inlineJson(member)}`,
  );
  return `{${members.join(', ')}}`;
}

export function hasEntries(value: ConfigValue): boolean {
  return isCollection(value) && Object.keys(value).length > 0;
}

/**
 * Formats YAML on one line. Block scalars are never used, because they would absorb the comments and blank
 * lines that follow them.
 *
 * @param quote the first character of the old value, whose quoting style a string keeps.
 */
export function inlineYaml(value: ConfigValue, isInFlow: boolean, quote = ''): string {
  if (typeof value === 'string') return yamlString(value, isInFlow, quote);
  if (!isCollection(value) || !hasEntries(value)) return JSON.stringify(value);
  if (!isTree(value)) return `[ ${value.map((item) => inlineYaml(item, true)).join(', ')} ]`;
  const members = Object.entries(value).map(
    ([key, member]) => `${inlineYaml(key, true)}: ${inlineYaml(member, true)}`,
  );
  return `{ ${members.join(', ')} }`;
}

function yamlString(value: string, isInFlow: boolean, quote: string): string {
  if (quote === '"' || /[\p{Cc}\p{Cs}\u2028\u2029\uFEFF]/u.test(value)) return JSON.stringify(value);
  if (quote === "'") return `'${value.replaceAll("'", "''")}'`;
  if (value === '<<' || (isInFlow && /[,[\]{}]/.test(value))) return JSON.stringify(value);
  // Most strings are simple words, and a call of the library for each would dominate a large edit.
  const isWord = /^(?!(?:true|false|null)$)[a-z_][\w.-]*$/i.test(value);
  return isWord || stringify(value, { lineWidth: 0 }) === `${value}\n` ? value : JSON.stringify(value);
}

/** Formats a collection that has entries as indented YAML, without a final line ending. */
export function blockYaml(collection: ConfigValue): string {
  const lines: string[] = [];
  const write = (value: ConfigValue, firstPrefix: string): void => {
    const indent = ' '.repeat(firstPrefix.length);
    for (const [at, [key, child]] of Object.entries(value as Record<string, ConfigValue>).entries()) {
      const head = (at === 0 ? firstPrefix : indent) + (isTree(value) ? `${inlineYaml(key, false)}:` : '-');
      if (!hasEntries(child)) lines.push(`${head} ${inlineYaml(child, false)}`);
      else if (!isTree(value)) write(child, `${head} `);
      else {
        lines.push(head);
        write(child, `${indent}  `);
      }
    }
  };
  write(collection, '');
  return lines.join('\n');
}
