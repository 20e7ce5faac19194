import { type InteractiveTerminal, type Terminal } from '../../terminal.js';

export type ProgressTerminal = Pick<Terminal, 'now' | 'tell'> &
  Partial<Pick<InteractiveTerminal, 'showProgress'>>;

/** CI systems cancel a job that prints nothing for too long. */
const reminderMs = 5 * 60_000;

/** Prints a line for each new state, and otherwise one every five minutes. A screen also shows the current numbers in place. */
export class ProgressLog {
  private printed: { readonly state: string; readonly line: string; readonly at: number } | undefined;

  constructor(private readonly terminal: ProgressTerminal) {}

  /** @param state identifies what the line describes, without its changing numbers. */
  update(line: string, state = line): void {
    const { terminal, printed } = this;
    const at = terminal.now();
    if (state === printed?.state && at - printed.at < reminderMs) {
      terminal.showProgress?.(line === printed.line ? '' : line);
      return;
    }
    terminal.tell(line);
    this.printed = { state, line, at };
  }
}
