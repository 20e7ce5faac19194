import { etcdOnlyFlag, etcdOnlyNames } from './etcd-only.js';
import { type Flag } from './flag.js';
import { flagTable, knownFlags, optionOf } from './flag-table.js';
import { emptySource, mistakeAbout, type Source } from './given.js';
import { nearest } from '@conclave/config-model';
import { type Mistake } from './options-error.js';

/** The words of a command line, in order. */
class Words {
  private at = 0;

  constructor(private readonly words: readonly string[]) {}

  next(): string | undefined {
    return this.words[this.at++];
  }

  /** The next word, if it can be the value of an unknown flag. */
  nextUnlessFlag(): string | undefined {
    return this.words[this.at]?.startsWith('-') === false ? this.next() : undefined;
  }
}

/**
 * Reads a command line like etcd: `--flag=value`, `--flag value`, the same with one dash, and toggles alone
 * or with `=false`. If a flag is given twice, the last value counts.
 */
export function readArguments(argv: readonly string[]): Source {
  const source = emptySource();
  const words = new Words(argv);
  for (let word = words.next(); word !== undefined; word = words.next()) readWord(word, words, source);
  return source;
}

function readWord(word: string, words: Words, source: Source): void {
  const match = /^--?([^-=][^=]*)(?:=([\s\S]*))?$/.exec(word);
  if (match === null) {
    source.mistakes.push({
      subject: `"${word}"`,
      given: undefined,
      problem: 'not a flag; flags start with --',
    });
    return;
  }
  const [, name = '', attached] = match;
  const subject = `--${name}`;
  const option = optionOf(name);
  const flag: Flag<unknown> | undefined = option === undefined ? undefined : flagTable[option];
  const etcdOnly = etcdOnlyFlag(name);
  if (flag === undefined && etcdOnly === undefined) {
    source.mistakes.push(unknownFlag(name, attached ?? valueOfUnknown(name, words)));
    return;
  }
  const isToggle = flag?.isToggle ?? etcdOnly?.isToggle;
  const text = attached ?? (isToggle === true ? 'true' : words.next());
  if (text === undefined) {
    const problem = 'a value is required';
    source.mistakes.push(
      flag === undefined
        ? { subject, given: undefined, problem }
        : mistakeAbout(flag, subject, undefined, problem),
    );
  } else if (option !== undefined) source.given.set(option, { option, subject, text });
  else if (etcdOnly !== undefined) source.givenToEtcd.set(name, { flag: etcdOnly, subject, text });
}

/** The word after an unknown flag is probably its value, and no second mistake, unless a toggle was meant. */
function valueOfUnknown(name: string, words: Words): string | undefined {
  const meant = optionOf(nearest(name, knownFlags) ?? '');
  return meant !== undefined && flagTable[meant].isToggle ? undefined : words.nextUnlessFlag();
}

/** Explains a flag that neither this server nor etcd has. It is probably misspelled. */
export function unknownFlag(name: string, given: string | undefined, subject = `--${name}`): Mistake {
  const near = nearest(name, [...knownFlags, ...etcdOnlyNames]);
  const hint = near === undefined ? '' : `; did you mean --${near}?`;
  return { subject, given, problem: `unknown flag${hint}` };
}
