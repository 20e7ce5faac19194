import { type Command, type Option } from 'commander';

/**
 * The scripts call `conclave __complete WORD...` at each Tab, so a saved script stays valid after an upgrade. It
 * prints one candidate per line: a word, a tab and a description. Without a candidate, the shell completes file names.
 */
export const completionScripts: Readonly<Record<string, string>> = {
  bash: `_conclave() {
  local word rest
  COMPREPLY=()
  while IFS=$'\\t' read -r word rest; do
    [[ -n $word ]] && COMPREPLY+=("$word")
  done <<<"$("\${1/#\\~/$HOME}" __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)"
  return 0
}
complete -o default -F _conclave conclave`,
  zsh: `#compdef conclave
_conclave() {
  local -a found
  found=(\${(f)"$(\${~words[1]} __complete "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  found=("\${(@)found/$'\\t'/:}")
  if [[ -n $found ]]; then _describe conclave found; else _files; fi
}
if [[ $funcstack[1] == _conclave ]]; then _conclave "$@"; else compdef _conclave conclave; fi`,
  fish: `function __conclave_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l found ($words[1] __complete $words[2..] "$current" 2>/dev/null)
    if set -q found[1]
        printf '%s\\n' $found
    else
        __fish_complete_path "$current"
    end
end
complete -c conclave -f -a '(__conclave_complete)'`,
};

export type Candidate = readonly [word: string, description: string];

/** Where a command line stands. `snapshot` has two definitions, so a name can select several commands. */
interface Position {
  readonly subcommands: readonly Command[];
  readonly selected: readonly Command[];
  readonly hasArguments: boolean;
  /** The option whose value comes next. */
  readonly pending?: Option | undefined;
}

/** @param words the command line after `conclave`. Its last word is the one to complete, and may be empty. */
export function completions(commands: readonly Command[], words: readonly string[]): readonly Candidate[] {
  // Bash passes the = of --flag=value as a word of its own.
  const before = words.slice(0, -1).filter((word) => word !== '=');
  const current = words.at(-1) === '=' ? '' : (words.at(-1) ?? '');
  if (before.includes('--')) return [];
  const start: Position = { subcommands: commands, selected: [], hasArguments: false };
  const position = before.slice(before[0] === 'help' ? 1 : 0).reduce(advance, start);
  const matching = candidatesAt(position, current).filter(([word]) => word.startsWith(current));
  // An empty description must not replace another.
  const described = matching.toSorted(([, a], [, b]) => a.length - b.length);
  return [...new Map(described)].sort(([a], [b]) => (a < b ? -1 : 1));
}

function advance(position: Position, word: string): Position {
  if (position.pending !== undefined) return { ...position, pending: undefined };
  if (word.startsWith('-')) {
    // Before the command, a flag may belong to any command. Its value, as in `--env dev`, must select none.
    const owners =
      position.selected.length > 0
        ? position.selected
        : position.subcommands.flatMap((each) => each.commands);
    const option = optionNamed({ ...position, selected: owners }, word);
    return { ...position, pending: option?.required === true ? option : undefined };
  }
  const selected = position.subcommands.filter((each) => [each.name(), ...each.aliases()].includes(word));
  if (selected.length > 0)
    return { subcommands: selected.flatMap(({ commands }) => commands), selected, hasArguments: false };
  // Bash splits the value of a leading flag at a colon.
  return position.selected.length === 0 ? position : { ...position, subcommands: [], hasArguments: true };
}

function candidatesAt(position: Position, current: string): readonly Candidate[] {
  const { subcommands, selected, hasArguments, pending } = position;
  if (pending !== undefined) return choices(pending.argChoices);
  const [, flag] = /^(--[\w-]+)=/.exec(current) ?? [];
  if (flag !== undefined) return choices(optionNamed(position, flag)?.argChoices, `${flag}=`);
  if (current.startsWith('-'))
    return [
      ...optionsAt(position).flatMap(({ long, description }): Candidate[] =>
        long ? [[long, description]] : [],
      ),
      ['--help', 'print the help'],
    ];
  return [
    ...subcommands.map((command): Candidate => [command.name(), command.description()]),
    ...(hasArguments ? [] : selected.flatMap((each) => choices(each.registeredArguments[0]?.argChoices))),
  ];
}

function choices(values: readonly string[] = [], prefix = ''): readonly Candidate[] {
  return values.map((value) => [prefix + value, '']);
}

function optionNamed(position: Position, flag: string): Option | undefined {
  return optionsAt(position).find(({ long, short }) => flag === long || flag === short);
}

function optionsAt({ selected }: Position): readonly Option[] {
  return selected.flatMap(optionsOf);
}

/** A group's options apply to its commands, unless the group is a command with arguments itself, as `init` is. */
function optionsOf({ options, parent }: Command): readonly Option[] {
  return [...options, ...(parent === null || parent.registeredArguments.length > 0 ? [] : optionsOf(parent))];
}
