import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  appendFileSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statfsSync,
  unlinkSync,
} from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { withoutContext } from '../base/async-context.js';
import { type Close, type ConnectionEvents, type Folder, type FolderEntry } from './folder.js';

/** The type that `statfs` reports for tmpfs on Linux. */
const tmpfsType = 0x01_02_19_94;

export interface TmpfsFolderOptions {
  /** Default: `/dev/shm`. */
  readonly parent?: string;
  /** Default: that of this process. */
  readonly platform?: NodeJS.Platform;
  /** Default: the effective user ID of this process. */
  readonly uid?: number;
}

/**
 * The real folder. It must be on Linux, because other systems also refuse connections to a busy listener. It must be on
 * tmpfs, because a disk can be shared with another kernel, which refuses all connections to this one's sockets.
 */
export class TmpfsFolder implements Folder {
  private uid: number | undefined;

  constructor(private readonly options: TmpfsFolderOptions = {}) {}

  get path(): string {
    return join(this.options.parent ?? '/dev/shm', `conclave-handover-${this.owner()}`);
  }

  prepare(): void {
    if ((this.options.platform ?? process.platform) !== 'linux') throw new Error('this system is not Linux');
    checkTmpfs(dirname(this.path));
    try {
      mkdirSync(this.path, { mode: 0o700 });
    } catch (error) {
      if (codeOf(error) !== 'EEXIST') throw error;
    }
    checkTmpfs(this.verified());
  }

  randomName(): string {
    return randomBytes(12).toString('hex');
  }

  async listen(name: string, onDisconnect: () => void): Promise<Close> {
    const path = join(this.verified(), name);
    const accepted = new Set<Socket>();
    const server = createServer((socket) => {
      accepted.add(socket);
      socket.on('error', () => undefined).on('close', () => accepted.delete(socket) && onDisconnect());
      socket.unref().resume();
    });
    const close = (): void => {
      server.close();
      for (const socket of accepted) socket.destroy();
      accepted.clear();
    };
    // A socket refuses connections between `bind` and `listen`, so it gets its name afterwards. Without `exclusive`,
    // the primary process of a cluster would own the socket of its worker.
    withoutContext(() => server.unref().listen({ path: `${path}.new`, exclusive: true }));
    try {
      await once(server, 'listening');
      renameSync(`${path}.new`, path);
    } catch (error) {
      close();
      throw error;
    }
    // A failure to accept a connection leaves the listener open.
    server.on('error', () => undefined);
    return close;
  }

  connect(name: string, events: ConnectionEvents): Close {
    let code: string | undefined;
    const onClose = (): void => events.ended(code);
    const socket = withoutContext(() => connect(join(this.path, name), () => events.connected()));
    socket.on('error', (error) => (code = codeOf(error))).on('close', onClose);
    socket.unref().resume();
    return () => void socket.off('close', onClose).destroy();
  }

  entries(): readonly FolderEntry[] {
    const entries = readdirSync(this.verified(), { withFileTypes: true });
    return entries.map((entry) => ({ name: entry.name, isSocket: entry.isSocket() }));
  }

  read(name: string): string | undefined {
    const path = join(this.verified(), name);
    // Reading a pipe would block the process.
    if (lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
    try {
      return readFileSync(path, 'utf8');
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw error;
    }
  }

  append(name: string, text: string): void {
    appendFileSync(join(this.verified(), name), text, { mode: 0o600 });
  }

  remove(name: string): void {
    try {
      unlinkSync(join(this.path, name));
    } catch {
      // Another process has removed the file or the folder.
    }
  }

  /** It is read at first use, and then kept, so that a process that changes its user can still name its files. */
  private owner(): number {
    return (this.uid ??= this.options.uid ?? process.geteuid?.() ?? 0);
  }

  /** The files decide which keys are deleted. Any user can recreate a deleted folder, so each use checks it. */
  private verified(): string {
    const { path } = this;
    const found = lstatSync(path);
    if (!found.isDirectory()) throw new Error(`${path} is not a folder`);
    if (found.uid !== this.owner()) throw new Error(`${path} belongs to another user (uid ${found.uid})`);
    if ((found.mode & 0o077) !== 0) throw new Error(`${path} is accessible to other users`);
    return path;
  }
}

function checkTmpfs(path: string): void {
  if (statfsSync(path).type !== tmpfsType) throw new Error(`${path} is not on tmpfs`);
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}
