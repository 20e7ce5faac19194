import { execFileSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { conclaveProgram } from '../members/member-process.js';
import { code, table } from './markdown.js';

/** Runs the executable once for each command line. A process for each would take over a minute. */
const runAll = `
  const [program, lines] = process.argv.slice(1);
  const [outputs, write, exit] = [[], process.stdout.write, process.exit];
  const ended = new Error('exit');
  process.exit = () => { throw ended; };
  process.stdout.write = (text) => Boolean((outputs[outputs.length - 1] += text));
  for (const stream of [process, process.stdout, process.stderr]) stream.setMaxListeners(0);
  for (const words of JSON.parse(lines)) {
    process.argv = [process.execPath, program, ...words];
    await import(program + '?' + outputs.push('')).catch((error) => { if (error !== ended) throw error; });
  }
  write.call(process.stdout, JSON.stringify(outputs), () => exit(0));`;

/** The environment is empty, because variables such as CONCLAVE_ENV change the printed defaults. */
function outputsOf(lines: readonly (readonly string[])[]): readonly string[] {
  const args = [
    '--input-type=module',
    '-e',
    runAll,
    pathToFileURL(conclaveProgram).href,
    JSON.stringify(lines),
  ];
  const printed = execFileSync(process.execPath, args, { encoding: 'utf8', env: {} });
  return (JSON.parse(printed) as string[]).map((output) => output.trimEnd());
}

type Command = readonly string[];
type Row = readonly [command: string, description: string];

/** Renders one table for each group of commands in the help of `conclave` and of `conclave config`. */
export function commandIndex(): string {
  const [mainHelp, configHelp] = outputsOf([
    ['--help', '--all'],
    ['config', '--help', '--all'],
  ]);
  const groups = [
    ...groupsIn(mainHelp, []),
    ...groupsIn(configHelp, ['config']).map(({ title, commands }) => ({
      title: `${title} of conclave config`,
      commands,
    })),
  ];
  const rows = rowsOf(groups.flatMap(({ commands }) => commands));
  return groups
    .map(({ title, commands }) => {
      const groupRows = rows.splice(0, commands.length).flat();
      return `## ${title}\n\n${table(['Command', 'Description'], groupRows)}`;
    })
    .join('\n');
}

function groupsIn(help: string, parent: Command): { title: string; commands: Command[] }[] {
  return [...help.matchAll(/^((?:\w+ c|C)ommands):\n((?: .*\n?)+)/gm)].map(([, title, listing]) => ({
    title,
    commands: (listing.match(/(?<=^ {2})[\w-]+/gm) ?? [])
      .filter((name) => name !== 'help')
      .map((name) => [...parent, name]),
  }));
}

/** For each command, its row followed by those of its subcommands. */
function rowsOf(commands: readonly Command[]): Row[][] {
  if (commands.length === 0) return [];
  const helps = outputsOf(commands.map((command) => [...command, '--help']));
  // The subcommands of `config` have their own tables.
  const children = commands.map((command, at) =>
    command.join(' ') === 'config' ? [] : groupsIn(helps[at], command).flatMap((group) => group.commands),
  );
  const below = rowsOf(children.flat());
  return commands.map((command, at) => [
    [code(command.join(' ')), cell(descriptionIn(helps[at]))],
    ...below.splice(0, children[at].length).flat(),
  ]);
}

/** The description is the paragraph after the usage line. */
function descriptionIn(help: string): string {
  return help.split('\n\n')[1];
}

/** Renders each group of `conclave server --help` as a section. */
export function flagSections(): string {
  const groups = outputsOf([['server', '--help']])[0]
    .split('\n\n')
    .slice(2);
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
