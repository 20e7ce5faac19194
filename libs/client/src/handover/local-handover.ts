import { withoutContext } from '../base/async-context.js';
import { manyListenersController, pause, settledWithin } from '../base/cancellation.js';
import { type Handover, type HandoverClaim, type Listing } from '../base/handover.js';
import { type HandoverWarning } from '../base/host.js';
import { type KvStore } from '../base/kv-store.js';
import { type Clock } from '../base/runtime.js';
import { deleteClaim, deleteLatePut } from './claim-deletion.js';
import { claimLine, claimName, claimNamesIn, parseClaim, revisionLine, socketName } from './claim-files.js';
import { type Close, type Folder } from './folder.js';
import { Peers } from './peers.js';

export interface LocalHandoverOptions {
  readonly folder: Folder;
  readonly store: KvStore;
  readonly clock: Clock;
  readonly warn: (warning: HandoverWarning) => void;
}

/** The first claim waits at most this long for the deletion of a killed predecessor's keys. */
const firstScanMs = 1_000;
/** Claims that this client cannot delete stay listed this long for another process, such as a restarted one. */
const lingerMs = 600_000;

interface Listener {
  readonly name: string;
  readonly close: Close;
}

/**
 * Lists the claims of one client in the shared folder, and deletes those of ended processes. It does nothing before
 * the first claim.
 *
 * Invariant: a claim has a file only while the client listens, also after `close`. Otherwise its peers would take a
 * running process for an ended one.
 */
export class LocalHandover implements Handover {
  private opening: Promise<void> | undefined;
  private listener: Listener | undefined;
  private peers: Peers | undefined;
  private readonly files = new Set<string>();
  private count = 0;
  /** The cluster of this client's newest claim. */
  private clusterId = 0n;
  private hasWarned = false;
  private readonly stop = manyListenersController();

  constructor(private readonly options: LocalHandoverOptions) {}

  list(claim: HandoverClaim): Listing {
    let file: string | undefined;
    let isRemoved = false;
    let hasRevision = false;
    this.clusterId = claim.clusterId;
    this.opening ??= withoutContext(() => this.open());
    return {
      ready: this.opening.then(() => {
        if (!isRemoved) file = this.create(claim);
      }),
      setRevision: (revision) => {
        if (file === undefined || hasRevision || revision === 0n) return;
        hasRevision = true;
        this.append(file, revisionLine(revision));
      },
      remove: () => {
        isRemoved = true;
        if (file !== undefined) this.remove(file);
        file = undefined;
      },
    };
  }

  /** Stops acting for other processes. The client's own claims stay listed until they are removed. */
  close(): void {
    this.stop.abort();
    this.peers?.close();
    this.closeIfUnused();
  }

  private async open(): Promise<void> {
    const { folder, clock } = this.options;
    try {
      folder.prepare();
      const name = folder.randomName();
      // A process that started later is unknown here, but it has connected to this one.
      const close = await folder.listen(socketName(name), () => void this.scan());
      this.listener = { name, close };
      if (this.stop.signal.aborted) return this.closeIfUnused();
      this.peers = new Peers({ folder, clock, self: name, onEnded: (owner) => this.releaseClaimsOf(owner) });
      await settledWithin(clock, firstScanMs, this.scan());
    } catch (error) {
      this.warnOnce(error);
    }
  }

  private async scan(): Promise<void> {
    await this.peers?.scan().catch((error: unknown) => this.warnOnce(error));
  }

  private create(claim: HandoverClaim): string | undefined {
    if (this.listener === undefined) return undefined;
    this.count += 1;
    const file = claimName(this.listener.name, this.count);
    this.files.add(file);
    this.append(file, claimLine(claim));
    return file;
  }

  private append(file: string, line: string): void {
    try {
      this.options.folder.append(file, line);
    } catch (error) {
      this.warnOnce(error);
    }
  }

  private remove(file: string): void {
    this.options.folder.remove(file);
    this.files.delete(file);
    this.closeIfUnused();
  }

  private closeIfUnused(): void {
    if (!this.stop.signal.aborted || this.files.size > 0 || this.listener === undefined) return;
    this.options.folder.remove(socketName(this.listener.name));
    this.listener.close();
    this.listener = undefined;
  }

  private async releaseClaimsOf(owner: string): Promise<void> {
    try {
      const files = claimNamesIn(this.options.folder.entries(), owner);
      const results = await Promise.all(files.map((file) => this.release(file)));
      if (results.every(Boolean)) return this.removeFilesOf(owner, files);
      pause(this.options.clock, lingerMs, this.stop.signal).then(
        () => this.removeFilesOf(owner, files),
        () => undefined,
      );
    } catch (error) {
      this.peers?.forget(owner);
      this.warnOnce(error);
    }
  }

  /** Resolves with false if the file is left to another process. */
  private async release(file: string): Promise<boolean> {
    const { folder, store, clock } = this.options;
    const text = folder.read(file);
    if (text === undefined) return true;
    const claim = parseClaim(text);
    if (claim?.clusterId !== this.clusterId) return false;
    const context = { store, clock, signal: this.stop.signal };
    if (!(await deleteClaim(claim, context))) return false;
    if (claim.revision === 0n) void deleteLatePut(claim, context);
    folder.remove(file);
    return true;
  }

  /** The socket goes last, because no process would find the other files without it. */
  private removeFilesOf(owner: string, files: readonly string[]): void {
    for (const file of [...files, socketName(owner)]) this.options.folder.remove(file);
    this.peers?.forget(owner);
  }

  private warnOnce(error: unknown): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    const problem = error instanceof Error ? error.message : String(error);
    this.options.warn({
      code: 'handover-unavailable',
      message:
        `releaseOnExit: 'always' cannot hand over after a kill (${problem}), so the keys of a killed process last for their TTL; ` +
        `it needs Linux, and a folder ${this.options.folder.path} on a writable tmpfs that only this user can access`,
    });
  }
}
