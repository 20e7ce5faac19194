import { CenterClient } from '@conclave/center-api';
import { type Terminal } from '../terminal.js';

/** The flags of every `conclave config` command. */
export interface ConfigFlags {
  readonly env: string;
  /** The address of the config center. */
  readonly center: string;
  readonly author?: string;
  /** `name:password`, or a name whose password is in CONCLAVE_PASSWORD. */
  readonly user?: string;
  readonly output: 'table' | 'json';
}

/** One run of a command, with its center, its author and its output. */
export class ConfigSession {
  readonly center: CenterClient;
  readonly env: string;

  constructor(
    readonly terminal: Terminal,
    private readonly flags: ConfigFlags,
  ) {
    const name = flags.author ?? terminal.userName;
    this.center = new CenterClient({
      url: flags.center,
      author: { kind: 'person', name },
      ...userOf(
        flags.user ?? terminal.environment['CONCLAVE_USER'],
        terminal.environment['CONCLAVE_PASSWORD'],
      ),
    });
    this.env = flags.env;
  }

  /** Prints lines for people, or the result as JSON for programs. */
  show(result: unknown, lines: () => readonly string[]): void {
    const printed = this.isJson ? JSON.stringify(result, undefined, 2).split('\n') : lines();
    for (const line of printed) this.terminal.print(line);
  }

  /** Prints a part of the result early. JSON output is one value, so it waits for `show`. */
  showLines(lines: readonly string[]): void {
    if (!this.isJson) for (const line of lines) this.terminal.print(line);
  }

  showDocument(result: unknown, text: string): void {
    if (this.isJson) this.show(result, () => []);
    else this.terminal.printDocument(text);
  }

  private get isJson(): boolean {
    return this.flags.output === 'json';
  }
}

function userOf(
  text: string | undefined,
  known: string | undefined,
): { readonly user?: { readonly name: string; readonly password: string } } {
  if (text === undefined) return {};
  const [name = '', password = known ?? ''] = text.split(/:(.*)/s);
  return { user: { name, password } };
}
