/** The calendar time and the local time zone. Times are milliseconds since the Unix epoch. */
export interface WallClock {
  now(): number;
  /** How far local time is ahead of UTC at this time. */
  offsetMsAt(at: number): number;
}

/** The input and output of a command. `print` and `tell` escape control characters, including newlines. */
export interface Terminal {
  /** Prints one line of the result. */
  print(line: string): void;
  /** Prints a document or value: unchanged into a pipe or file, with control characters escaped on a screen. */
  printDocument(text: string): void;
  /** True once a write has found that the reader of the output is gone. */
  readonly isOutputClosed: boolean;
  /** Prints one line about the progress, which is not part of the result. */
  tell(line: string): void;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly userName: string;
  wait(milliseconds: number): Promise<void>;
  /** Resolves to true when the user presses Ctrl C. The command then ends by itself. */
  interruption(): Promise<true>;
  /** A time in milliseconds that never goes back. */
  now(): number;
  readonly wallClock: WallClock;
  /** Replaces `defaultFetch()` for requests to a center. */
  readonly fetch?: typeof fetch;
}

/** A terminal that also transfers raw bytes and reads input. */
export interface InteractiveTerminal extends Terminal {
  /** False when the output goes to a pipe or file. */
  readonly isOutputTerminal: boolean;
  /** False when the input comes from a pipe or file. */
  readonly isInputTerminal: boolean;
  /** Writes to the output without escaping. */
  write(bytes: Uint8Array): void;
  /** Reads the input to its end. */
  readInput(): Promise<Buffer>;
  /** Reads one line from the keyboard without echoing it. */
  askSecret(prompt: string): Promise<string>;
  /** Replaces the progress line; an empty string clears it. Undefined when stderr is not a terminal. */
  readonly showProgress: ((line: string) => void) | undefined;
}
