import { unknownFlag } from './arguments.js';
import { isObject, parseConfigDocument } from './config-document.js';
import { etcdOnlyFlag } from './etcd-only.js';
import { flagTable, type OptionName, optionOf } from './flag-table.js';
import { emptySource, type Source } from './given.js';

/** The sections in which etcd keeps TLS settings, with the flags that they correspond to. */
const sections: ReadonlyMap<string, (key: string) => string> = new Map([
  ['client-transport-security', (key: string) => (isOfNames(key) ? `client-cert-${key}` : key)],
  ['peer-transport-security', (key: string) => (isOfNames(key) ? `peer-cert-${key}` : `peer-${key}`)],
]);

const isOfNames = (key: string): boolean => key.startsWith('allowed-');

/**
 * Reads a configuration file in YAML or JSON: one object whose keys are names of flags. Lists may be arrays,
 * or texts with commas. A key without a value (`wal-dir:`) counts as not given, as in etcd's own example.
 */
export function readConfigFile(path: string, content: string): Source {
  const source = emptySource();
  const document = parseConfigDocument(content);
  if ('keys' in document) readKeys(document.keys, (key) => key, '', source);
  else {
    for (const reason of document.problems) {
      const problem = `the file is neither a YAML nor a JSON object: ${reason}`;
      source.mistakes.push({ subject: '--config-file', given: path, problem });
    }
  }
  return source;
}

function readKeys(object: object, flagOf: (key: string) => string, section: string, source: Source): void {
  for (const [key, value] of Object.entries(object) as [string, unknown][]) {
    const subject = `config file key "${section}${key}"`;
    const nested = section === '' ? sections.get(key) : undefined;
    if (nested !== undefined) {
      if (isObject(value)) readKeys(value, nested, `${key}.`, source);
      else if (value !== null)
        source.mistakes.push({ subject, given: undefined, problem: 'must be an object' });
      continue;
    }
    const name = flagOf(key);
    const option = optionOf(name);
    const etcdOnly = etcdOnlyFlag(name);
    const text = asText(value);
    if (option === undefined && etcdOnly === undefined)
      source.mistakes.push(unknownFlag(name, text, subject));
    else if (value === null) continue;
    else if (text === undefined)
      source.mistakes.push({
        subject,
        given: undefined,
        problem: 'must be a string, number, boolean or list of strings',
      });
    // The reader replaces invalid bytes, which is harmless only in a comment.
    else if (text.includes('\uFFFD'))
      source.mistakes.push({
        subject,
        given: undefined,
        problem: 'is not UTF-8 text; save the file as UTF-8',
      });
    else if (option !== undefined) readEntry(option, subject, text, value, source);
    else if (etcdOnly !== undefined) source.givenToEtcd.set(name, { flag: etcdOnly, subject, text });
  }
}

/**
 * Records one entry. In etcd's files a duration may be a number of nanoseconds, while the flag needs a unit.
 */
function readEntry(option: OptionName, subject: string, text: string, value: unknown, source: Source): void {
  if (option === 'configFile') {
    source.mistakes.push({
      subject,
      given: text,
      problem: 'a configuration file cannot include another one',
    });
    return;
  }
  const unit = typeof value === 'number' && value !== 0 ? flagTable[option].configNumberUnit : undefined;
  source.given.set(option, { option, subject, text: text + (unit ?? '') });
}

function asText(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value.join(',');
  return undefined;
}
