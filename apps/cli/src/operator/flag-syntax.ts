import { type Command, type Option } from 'commander';

/** Rewrites forms that etcdctl accepts and commander does not: `--prefix=true`, `--prefix=false`, `-w=json`. */
export function normalizeFlags(words: readonly string[], program: Command): string[] {
  const options = allOptions(program);
  const normalized: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    if (word === '--') return [...normalized, ...words.slice(at)];
    const [flag, value] = word.split(/=(.*)/s);
    const option = options.find(({ long, short }) => flag === long || flag === short);
    if (option?.required === true && value === undefined) normalized.push(...words.slice(at, ++at + 1));
    else normalized.push(...(option === undefined || value === undefined ? [word] : rewrite(option, value)));
  }
  return normalized;
}

function rewrite({ long = '', required }: Option, value: string): string[] {
  if (!required && value === 'true') return [long];
  if (!required && value === 'false') return [];
  return [`${long}=${value}`];
}

function allOptions(command: Command): Option[] {
  return [...command.options, ...command.commands.flatMap(allOptions)];
}
