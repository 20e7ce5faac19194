import { type Command, CommanderError } from 'commander';
import { exitCodes } from './exit-codes.js';
import { type Terminal } from './terminal.js';

export interface CommandFailure {
  /** What failed, and the next step. */
  readonly lines: readonly string[];
  readonly exitCode: number;
  /** The error, if there is one. */
  readonly cause?: unknown;
}

/**
 * Prints a failure and returns its exit code. JSON goes to stderr too, because stdout may already have a result,
 * such as the number of a release that failed later.
 */
export function reportFailure(
  terminal: Pick<Terminal, 'tell'>,
  isJson: boolean,
  { lines, exitCode, cause }: CommandFailure,
): number {
  const code = exitCode === exitCodes.usage ? 'usage' : 'failed';
  const error = { code, ...detailsOf(cause), message: lines.join('\n'), exitCode };
  for (const line of isJson ? [JSON.stringify({ error })] : lines) terminal.tell(line);
  return exitCode;
}

/** The documented fields of config center and SDK errors. Checks the shape, so that neither library is loaded. */
function detailsOf(cause: unknown): object {
  if (!(cause instanceof Error) || !(cause.name === 'CenterError' || 'retryable' in cause)) return {};
  const { code, reason, approval } = cause as { code?: string; reason?: string; approval?: string };
  return { code, reason, approval };
}

/** Reads the output format from a command line that may not parse. */
export function asksForJson(words: readonly string[]): boolean {
  const own = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
  return own.some(
    (word, at) =>
      /^(--json(=true)?|(--output=|--write-out=|-w=?)json)$/.test(word) ||
      (/^(--output|--write-out|-w)$/.test(word) && own[at + 1] === 'json'),
  );
}

/** Runs a command line. Returns an exit code if the parser ends it, with the help or a usage error. */
export async function parseCommandLine(
  program: Command,
  words: readonly string[],
  terminal: Pick<Terminal, 'tell'>,
): Promise<number | undefined> {
  let text = '';
  const configure = (command: Command): void => {
    command.exitOverride().configureOutput({ writeErr: (written) => (text += written) });
    command.commands.forEach(configure);
  };
  configure(program);
  try {
    await program.parseAsync([...words], { from: 'user' });
    return undefined;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return exitCodes.done;
    const lines = text.trimEnd().split('\n');
    return reportFailure(terminal, asksForJson(words), { lines, exitCode: exitCodes.usage });
  }
}
