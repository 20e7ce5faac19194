/** Ends a listener or a connection. Idempotent. */
export type Close = () => void;

export interface ConnectionEvents {
  connected(): void;
  /** The last event. `code` is that of the system's error, or undefined if the other side closed the connection. */
  ended(code: string | undefined): void;
}

export interface FolderEntry {
  readonly name: string;
  readonly isSocket: boolean;
}

/**
 * The private folder that one user's processes share on a machine, and all I/O in it. File operations are synchronous,
 * because they must be ordered with the requests to the store. They throw if they fail, or if the folder is no longer
 * private. Nothing here keeps the process running.
 */
export interface Folder {
  readonly path: string;
  /** Creates the folder if it is missing, and checks that it is usable. */
  prepare(): void;
  /** A name that no other process uses, in hexadecimal digits. */
  randomName(): string;
  /**
   * Listens on a new socket file. The file appears only when it accepts connections, and stays when the listener or
   * its process ends.
   *
   * @param onDisconnect is called whenever an accepted connection closes.
   */
  listen(name: string, onDisconnect: () => void): Promise<Close>;
  /** Calls no event synchronously, and none after the result was called. */
  connect(name: string, events: ConnectionEvents): Close;
  entries(): readonly FolderEntry[];
  /** Undefined if the file is missing. */
  read(name: string): string | undefined;
  /** Creates the file if it is missing. */
  append(name: string, text: string): void;
  /** Never throws. */
  remove(name: string): void;
}
