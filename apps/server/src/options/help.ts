import { etcdOnlyFlags } from './flags/etcd-only.js';
import { flagGroups, flagTable } from './flag-table.js';
import { type Flag } from './flag.js';
import { defaultOf } from './given.js';

const columns = 100;

/**
 * The text of `conclave server --help`. It lists every effective flag by group, with default, meaning and
 * limits. Then it lists the names of etcd's flags that have no effect here.
 */
export function flagHelp(): string {
  const groups = flagGroups
    .map(({ title, flags }) => ({ title, lines: flags.filter(hasEffect).map(flagLines) }))
    .filter(({ lines }) => lines.length > 0)
    .map(({ title, lines }) => `${title}:\n${lines.join('\n')}`);
  return [...groups, foreignLines()].join('\n\n');
}

function hasEffect(flag: Flag<unknown>): boolean {
  return flag.withoutEffect === undefined;
}

function flagLines(flag: Flag<unknown>): string {
  // The values of texts and toggles need no description.
  const isPlain = flag.isToggle || flag.expects === 'text';
  const text = isPlain ? flag.description : `${flag.description} Expects ${flag.expects}.`;
  return `  --${flag.flag} (default: ${defaultOf(flag)})\n${wrapped(text, '      ')}`;
}

function foreignLines(): string {
  const rows: readonly Flag<unknown>[] = Object.values(flagTable);
  const names = [
    ...rows.filter((flag) => !hasEffect(flag)).map(({ flag }) => flag),
    ...etcdOnlyFlags.filter(({ otherwise }) => otherwise === 'ignored').map(({ names: [name = ''] }) => name),
  ];
  const list = names
    .sort()
    .map((name) => `--${name}`)
    .join(', ');
  return `Accepted for etcd compatibility and ignored (including older experimental- names):\n${wrapped(list, '  ')}`;
}

function wrapped(text: string, indent: string): string {
  const lines: string[] = [];
  let line = indent;
  for (const word of text.split(' ')) {
    if (line !== indent && line.length + 1 + word.length > columns) {
      lines.push(line);
      line = indent;
    }
    line += line === indent ? word : ` ${word}`;
  }
  return [...lines, line].join('\n');
}
