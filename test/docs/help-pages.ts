import { execFileSync } from 'node:child_process';
import { conclaveProgram } from '../members/member-process.js';
import { code, table } from './markdown.js';

/** The environment is empty, because variables such as CONCLAVE_ENV change the printed defaults. */
function outputOf(words: readonly string[]): string {
  const args = [conclaveProgram, ...words];
  return execFileSync(process.execPath, args, { encoding: 'utf8', env: {} }).trimEnd();
}

/** The commands that only `conclave help aliases` lists, by parent. */
const unlisted: Readonly<Record<string, readonly string[]>> = { '': ['user'], endpoint: ['status'] };

/** Renders the help of a command and, recursively, of its subcommands. */
export function commandSections(command: readonly string[] = []): string {
  const help = outputOf([...command, '--help']).replace(/\n\nFor .*: conclave help connection$/, '');
  const listing = help.match(/^(?:\w+ c|C)ommands:\n(?: .*\n?)+/gm)?.join('') ?? '';
  const subcommands = [
    ...(listing.match(/(?<=^ {2})[\w-]+/gm) ?? []),
    ...(unlisted[command.join(' ')] ?? []),
  ];
  const topics = command.length === 0 ? ['connection', 'aliases'] : [];
  return [
    section(command, help),
    ...topics.map((topic) => section(['help', topic], outputOf(['help', topic]))),
    ...subcommands
      .filter((name) => name !== 'help' && name !== 'server')
      .map((name) => commandSections([...command, name])),
  ].join('\n');
}

function section(command: readonly string[], help: string): string {
  const heading = [command.length > 1 ? '###' : '##', 'conclave', ...command].join(' ');
  return `${heading}\n\n\`\`\`text\n${help}\n\`\`\`\n`;
}

/** Renders each group of `conclave server --help` as a section. */
export function flagSections(): string {
  const [, ...groups] = outputOf(['server', '--help']).split('\n\n');
  return groups.map(flagSection).join('\n');
}

function flagSection(group: string): string {
  const [title = '', ...lines] = group.split('\n');
  const flags = [...group.matchAll(/^ {2}(--\S+) \(default: (.*)\)((?:\n {6}.*)+)/gm)];
  if (flags.length === 0) return `## Ignored flags\n\n${title}\n\n\`\`\`text\n${lines.join('\n')}\n\`\`\`\n`;
  const rows = flags.map(([, name = '', fallback = '', text = '']) => [
    code(name),
    cell(fallback),
    cell(text),
  ]);
  return `## ${title.replace(/:$/, '')}\n\n${table(['Flag', 'Default', 'Description'], rows)}`;
}

/** Escapes Markdown syntax, and formats sample URLs as code so that they do not become links. */
function cell(text: string): string {
  return text
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/[*<$]/g, '\\$&')
    .replaceAll(/\w+:\/\/[\w:]+/g, '`$&`');
}
