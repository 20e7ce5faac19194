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

/** The commands that only `conclave help aliases` lists, by parent. */
const unlisted: Readonly<Record<string, readonly string[]>> = { '': ['user'], endpoint: ['status'] };

/** Renders the help of every command. */
export function commandSections(): string {
  return sectionsOf([[]]).join('\n');
}

/** For each command, its section followed by those of its subcommands. */
function sectionsOf(commands: readonly (readonly string[])[]): readonly string[] {
  if (commands.length === 0) return [];
  const helps = outputsOf(commands.map((command) => [...command, ...helpFlags(command)])).map((help) =>
    help.replace(/\n\nFor .*: conclave help connection$/, ''),
  );
  const children = commands.map((command, at) => subcommandsOf(command, helps[at]));
  const below = [...sectionsOf(children.flat())];
  return commands.map((command, at) =>
    [
      section(command, helps[at]),
      ...(command.length === 0 ? topicSections() : []),
      ...below.splice(0, children[at].length),
    ].join('\n'),
  );
}

/** Without `--all`, these two list only their daily commands. */
function helpFlags(command: readonly string[]): readonly string[] {
  return ['', 'config'].includes(command.join(' ')) ? ['--help', '--all'] : ['--help'];
}

function subcommandsOf(command: readonly string[], help: string): readonly (readonly string[])[] {
  const listing = help.match(/^(?:\w+ c|C)ommands:\n(?: .*\n?)+/gm)?.join('') ?? '';
  return [...(listing.match(/(?<=^ {2})[\w-]+/gm) ?? []), ...(unlisted[command.join(' ')] ?? [])]
    .filter((name) => name !== 'help' && name !== 'server')
    .map((name) => [...command, name]);
}

function topicSections(): readonly string[] {
  const topics = ['connection', 'aliases'].map((topic) => ['help', topic]);
  return outputsOf(topics).map((help, at) => section(topics[at], help));
}

function section(command: readonly string[], help: string): string {
  const heading = [command.length > 1 ? '###' : '##', 'conclave', ...command].join(' ');
  return `${heading}\n\n\`\`\`text\n${help}\n\`\`\`\n`;
}

/** Renders each group of `conclave server --help` as a section. */
export function flagSections(): string {
  const [, ...groups] = outputsOf([['server', '--help']])[0].split('\n\n');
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
