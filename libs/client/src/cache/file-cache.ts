import { randomBytes } from 'node:crypto';
import { decodeTextLeniently, encodeSegment } from '@conclave/config-model';
import { join, resolve } from 'node:path';
import { type ConfigWarningCode, type OnConfigWarning, processWarning } from '../base/config-warning.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type CacheFiles, nodeCacheFiles } from './cache-files.js';
import { decodeCachedState, encodeCachedState, type SecretHandling } from './cache-format.js';
import { type CachedState, type CacheStore, type PinnedState } from './cache-store.js';
import { DefaultFolder, UntrustedFolderError } from './default-folder.js';
import { decodePinned } from './pinned-format.js';
import { checkOptionNames, namesOf } from '../base/unknown-options.js';

export interface FileCacheOptions {
  /**
   * The folder of the cache files. Default: `conclave` under $XDG_CACHE_HOME, else `conclave-<uid>` in the
   * temporary folder. A default folder is not used if another user owns it or can write to it.
   */
  readonly directory?: string;
  /** Returns true for keys whose values must not be stored in plaintext. Default: none. */
  readonly secrets?: (key: string) => boolean;
  /** The 32-byte AES-256-GCM key that encrypts secret values. Without it, they are not cached. */
  readonly key?: Uint8Array;
  /** Receives warnings. Default: they are emitted as process warnings. */
  readonly onWarning?: OnConfigWarning;
  /** The file operations. Default: the local file system. */
  readonly files?: CacheFiles;
}

const optionNames = namesOf<FileCacheOptions>()({
  directory: true,
  key: true,
  secrets: true,
  files: true,
  onWarning: true,
});

/**
 * Creates a cache that stores states in files with mode 0600. `<id>.cache` is written next to the old file and then
 * renamed, so a crash at any moment leaves either the old or the new state intact. `<id>.pinned.json` is written by an
 * operator. In file names, the parts of an ID are joined with `+`.
 *
 * @throws InvalidArgumentError when `key` does not have 32 bytes.
 */
export function fileCache(options: FileCacheOptions = {}): CacheStore {
  checkOptionNames('fileCache()', options, optionNames);
  return new FileCache(options);
}

interface WaitingSave {
  state: CachedState;
  readonly done: Promise<void>;
}

/** The result of the last read of a pinned file. */
interface Pin {
  /** The last valid content. */
  readonly state: PinnedState | undefined;
  /** Why the file is invalid now. */
  readonly problem?: string;
}

/**
 * Invariant: for each id at most one write is under way, and at most one state waits behind it, the newest.
 */
class FileCache implements CacheStore {
  private readonly directory: string;
  private readonly isTemporary: boolean;
  private readonly secrets: SecretHandling;
  private readonly warning: OnConfigWarning;
  private readonly files: CacheFiles;
  private readonly writing = new Map<string, Promise<void>>();
  private readonly waiting = new Map<string, WaitingSave>();
  private readonly pins = new Map<string, Pin>();
  /** Pinned files are polled, so an untrusted folder is reported only once. */
  private hasWarnedOfFolder = false;

  constructor(options: FileCacheOptions) {
    if (options.key !== undefined && options.key.length !== 32) {
      throw new InvalidArgumentError(`key: has ${options.key.length} bytes; AES-256 needs 32`);
    }
    const folder =
      options.directory === undefined
        ? new DefaultFolder()
        : { path: resolve(options.directory), isTemporary: false, files: nodeCacheFiles };
    this.directory = folder.path;
    this.isTemporary = folder.isTemporary;
    this.secrets = { isSecret: options.secrets ?? (() => false), key: options.key };
    this.warning = options.onWarning ?? processWarning;
    this.files = options.files ?? folder.files;
  }

  async load(id: readonly string[]): Promise<CachedState | undefined> {
    const path = this.pathOf(id, 'cache');
    try {
      const file = await this.read(path);
      if (file === undefined) return undefined;
      const { state, unopened } = decodeCachedState(id, file, this.secrets);
      if (unopened > 0) {
        this.warn(
          'cache-unusable',
          `${path}: ${unopened} of its secret values cannot be decrypted with this key and are omitted`,
        );
      }
      return state;
    } catch (error) {
      this.warn('cache-unusable', `${path} is ignored: ${messageOf(error)}; delete it if this persists`);
      return undefined;
    }
  }

  location(id: readonly string[]): string {
    return this.pathOf(id, 'cache');
  }

  async pinned(id: readonly string[]): Promise<PinnedState | undefined> {
    const path = this.pathOf(id, 'pinned.json');
    try {
      const file = await this.read(path);
      if (file === undefined) this.pins.delete(path);
      else this.pins.set(path, { state: decodePinned(decodeTextLeniently(file), path) });
    } catch (error) {
      this.keepPin(path, messageOf(error));
    }
    return this.pins.get(path)?.state;
  }

  save(id: readonly string[], state: CachedState): Promise<void> {
    const path = this.pathOf(id, 'cache');
    const waiting = this.waiting.get(path);
    if (waiting !== undefined) {
      waiting.state = state;
      return waiting.done;
    }
    const before = this.writing.get(path);
    if (before === undefined) return this.begin(path, id, state);
    const next: WaitingSave = {
      state,
      done: before.then(() => {
        this.waiting.delete(path);
        return this.begin(path, id, next.state);
      }),
    };
    this.waiting.set(path, next);
    return next.done;
  }

  /** A typing error must not end a pin. The file is polled, so each problem is reported once. */
  private keepPin(path: string, problem: string): void {
    const last = this.pins.get(path);
    if (last?.problem === problem) return;
    this.pins.set(path, { state: last?.state, problem });
    const effect = last?.state === undefined ? '' : '; its previous content still applies';
    this.warn('pinned-unusable', `${path} is ignored: ${problem}${effect}`);
  }

  /** A file in an untrusted folder counts as missing. */
  private async read(path: string): ReturnType<CacheFiles['read']> {
    try {
      return await this.files.read(path);
    } catch (error) {
      if (!(error instanceof UntrustedFolderError)) throw error;
      if (!this.hasWarnedOfFolder)
        this.warn('cache-unusable', `cached and pinned files are ignored: ${error.message}`);
      this.hasWarnedOfFolder = true;
      return undefined;
    }
  }

  private begin(path: string, id: readonly string[], state: CachedState): Promise<void> {
    const done = this.write(path, id, state)
      .catch((error: unknown) =>
        this.warn('cache-not-written', `${path} could not be written: ${messageOf(error)}`),
      )
      .finally(() => {
        if (this.writing.get(path) === done) this.writing.delete(path);
      });
    this.writing.set(path, done);
    return done;
  }

  private async write(path: string, id: readonly string[], state: CachedState): Promise<void> {
    // A process ID would not keep writers apart: clients and threads share one, and so do containers.
    const beside = `${path}.${randomBytes(6).toString('hex')}.tmp`;
    await this.files.makeFolder(this.directory, this.isTemporary);
    try {
      await this.files.write(beside, encodeCachedState(id, state, this.secrets));
      await this.files.rename(beside, path);
    } catch (error) {
      await this.files.remove(beside).catch(() => undefined);
      throw error;
    }
    await this.files.syncFolder(this.directory);
  }

  private pathOf(id: readonly string[], ending: string): string {
    return join(this.directory, `${id.map((name) => encodeSegment(name)).join('+')}.${ending}`);
  }

  private warn(code: ConfigWarningCode, message: string): void {
    this.warning({ code, message });
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
