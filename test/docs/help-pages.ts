import { execFileSync } from 'node:child_process';
import { conclaveProgram } from '../members/member-process.js';

/** The environment is empty, because variables such as CONCLAVE_ENV change the printed defaults. */
function helpOf(command: readonly string[]): string {
  const args = [conclaveProgram, ...command, '--help'];
  return execFileSync(process.execPath, args, { encoding: 'utf8', env: {} }).trimEnd();
}

/** Renders the help of a command and, recursively, of the subcommands that it lists. */
export function commandSections(command: readonly string[] = []): string {
  // The connection flags are the same for every cluster command, so only `get` shows them.
  const whole = helpOf(command);
  const help = command[0] === 'get' ? whole : whole.replace(/\n\nGlobal Options:(\n .*)+/, '');
  const listing = help.match(/^(?:Cluster c|C)ommands:\n(?: .*\n?)+/gm)?.join('') ?? '';
  const subcommands = (listing.match(/(?<=^ {2})[\w-]+/gm) ?? []).filter(
    (name) => name !== 'help' && name !== 'server',
  );
  const heading = [command.length > 1 ? '###' : '##', 'conclave', ...command].join(' ');
  const section = `${heading}\n\n\`\`\`text\n${help}\n\`\`\`\n`;
  return [section, ...subcommands.map((name) => commandSections([...command, name]))].join('\n');
}

/** Renders each group of `conclave server --help` as a section. */
export function flagSections(): string {
  const [, ...groups] = helpOf(['server']).split('\n\n');
  return groups.map(flagSection).join('\n');
}

function flagSection(group: string): string {
  const [title = '', ...lines] = group.split('\n');
  const flags = [...group.matchAll(/^ {2}(--\S+) \(default: (.*)\)((?:\n {6}.*)+)/gm)];
  if (flags.length === 0) return `## Ignored flags\n\n${title}\n\n\`\`\`text\n${lines.join('\n')}\n\`\`\`\n`;
  const rows = flags.map(
    ([, name = '', fallback = '', text = '']) => `| \`${name}\` | ${cell(fallback)} | ${cell(text)} |\n`,
  );
  return `## ${title.replace(/:$/, '')}\n\n| Flag | Default | Description |\n|---|---|---|\n${rows.join('')}`;
}

/** Escapes Markdown syntax, and formats sample URLs as code so that they do not become links. */
function cell(text: string): string {
  return text
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/[|*<$]/g, '\\$&')
    .replaceAll(/\w+:\/\/[\w:]+/g, '`$&`');
}
