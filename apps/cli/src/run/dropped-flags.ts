import { type Command } from 'commander';

/**
 * Records the values on the command line, including those of the connection flags. After parsing, the returned function
 * lists the flags of which a later value has replaced a different one. It omits the values, which may be credentials.
 */
export function trackDroppedFlags(run: Command): () => readonly string[] {
  const given = new Map<string, string[]>();
  for (const command of run.parent === null ? [run] : [run, run.parent]) {
    for (const option of command.options.filter(({ required }) => required)) {
      command.on(`option:${option.name()}`, (value: string) => {
        const flag = option.name() === 'label' ? `--label ${value.split('=')[0]}` : `--${option.name()}`;
        given.set(flag, [...(given.get(flag) ?? []), value]);
      });
    }
  }
  return () => {
    const repeatable = ['--vars', '--file', '--check', '--health'];
    if ((given.get('--file')?.length ?? 0) > 1) repeatable.push('--format');
    return [...given.keys()].filter(
      (flag) => !repeatable.includes(flag) && new Set(given.get(flag)).size > 1,
    );
  };
}
