import {
  checkDepth,
  type ConfigValue,
  decodeTextLeniently,
  documentFormats,
  flatten,
  isTree,
  type ParsedDocument,
  parseReleased,
  splitPath,
} from '@conclave/config-model';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type PinnedState } from '../../cache/cache-store.js';
import { decodePinned } from '../../cache/pinned-format.js';
import { type ConfigSettings, namespaceName } from '../model/config-options.js';
import { messageOf } from '../model/error-message.js';
import { correctionsOf } from './release-content.js';

/** A document that an operator pinned. */
export interface PinnedDocument {
  readonly document: ParsedDocument;
  readonly text: string;
  readonly source: string;
}

/** The interval between two checks of the files. */
const lookEveryMs = 5_000;

/**
 * The files that an operator writes beside the application: pinned documents of the cache, and the override
 * file. They are checked at intervals. A file that cannot be used causes a warning, and its last good content
 * still applies until the file is repaired or removed. An override file without any good content fails the start.
 */
export class LocalFiles {
  /** Keyed by `app/namespace`. */
  pinned: ReadonlyMap<string, PinnedDocument> = new Map();
  /** Keyed by `app/namespace`, then by path. */
  overrides: ReadonlyMap<string, ReadonlyMap<string, ConfigValue>> = new Map();
  /** Set while the override file has been invalid ever since the start. */
  startProblem: string | undefined;
  private hasReadOverrides = false;
  private seenPinned = '';
  private seenOverride = '';
  private timer: Timer | undefined;
  private isClosed = false;

  constructor(
    private readonly settings: ConfigSettings,
    private readonly cacheId: readonly string[],
    private readonly clock: Clock,
    private readonly changed: () => void,
  ) {}

  /** Resolves when the files were read for the first time. */
  async start(): Promise<void> {
    const hasFiles = this.settings.overrideFile !== undefined || this.settings.cache?.pinned !== undefined;
    if (!hasFiles) return;
    await this.look();
    if (!this.isClosed) this.timer = this.clock.setTimer(lookEveryMs, () => void this.start());
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  private async look(): Promise<void> {
    const changes = [await this.lookAtPinned(), await this.lookAtOverride()];
    if (changes.includes(true) && !this.isClosed) this.changed();
  }

  private async lookAtPinned(): Promise<boolean> {
    const { cache } = this.settings;
    try {
      const state = await cache?.pinned?.(this.cacheId);
      for (const [asked, entry] of state?.entries ?? []) {
        checkDepth((entry as { readonly content?: unknown } | null)?.content, `'${asked}'`);
      }
      const seen = state === undefined ? '' : JSON.stringify([...state.entries]);
      if (seen === this.seenPinned) return false;
      this.seenPinned = seen;
      this.pinned = state === undefined ? new Map() : this.pinnedDocuments(state);
      return true;
    } catch (error) {
      this.warn(`the pinned configuration is ignored: ${messageOf(error)}`);
      return false;
    }
  }

  private pinnedDocuments(state: PinnedState): ReadonlyMap<string, PinnedDocument> {
    const documents = new Map<string, PinnedDocument>();
    for (const [asked, entry] of state.entries) {
      const { format, content } = (entry ?? {}) as { readonly format?: unknown; readonly content?: unknown };
      const known = documentFormats.find((candidate) => candidate === format);
      if (known === undefined) throw new Error(`'${asked}' has no "format" of ${documentFormats.join(', ')}`);
      const text =
        typeof content === 'string' ? content : known === 'json' ? JSON.stringify(content) : undefined;
      if (text === undefined)
        throw new Error(`'${asked}' has no "content" that is a string, or an object for json`);
      const { document, warnings } = parseReleased(known, text);
      if (warnings.length > 0) {
        const message = `the pinned '${asked}' is read with these corrections: ${correctionsOf(warnings)}`;
        this.settings.warn({ code: 'document-corrected', message });
      }
      documents.set(namespaceName(this.settings, asked), { document, text, source: state.source });
    }
    return documents;
  }

  private async lookAtOverride(): Promise<boolean> {
    const { overrideFile, files } = this.settings;
    if (overrideFile === undefined) return false;
    let bytes: Uint8Array | undefined;
    try {
      bytes = await files.read(overrideFile);
      const seen = bytes === undefined ? '' : decodeTextLeniently(bytes);
      if (seen === this.seenOverride && this.startProblem === undefined) return false;
      this.seenOverride = seen;
      this.overrides = this.overrideValues(seen, overrideFile);
      this.startProblem = undefined;
      return true;
    } catch (error) {
      const problem = `${overrideFile} is invalid: ${messageOf(error)}; correct or delete the file`;
      const effect = this.overrides.size > 0 ? '; its previous overrides still apply' : '';
      if (bytes === undefined || this.hasReadOverrides)
        this.warn(`${overrideFile} is ignored: ${messageOf(error)}${effect}`);
      else if (problem !== this.startProblem) {
        this.startProblem = problem;
        // A subscriber gets no error, so only this shows why it has no values.
        this.warn(problem);
      }
      return false;
    } finally {
      this.hasReadOverrides ||= this.startProblem === undefined;
    }
  }

  /** The preload sets its variables without this file, so not even a restart would apply such an entry. */
  private checkNotPreloaded(name: string, path: string, value: ConfigValue): void {
    const { preloaded, wiring } = this.settings;
    if (preloaded?.namespaces.includes(name) !== true || wiring.role === 'loader') return;
    const leaves = isTree(value) ? [...flatten(value).keys()].map((leaf) => `${path}.${leaf}`) : [path];
    const fixed = leaves.find(
      (leaf) => preloaded.covers(name, leaf) && wiring.liveSource?.isLive(leaf) !== true,
    );
    if (fixed !== undefined)
      throw new Error(
        `${preloaded.variableOf(fixed)} is set by the preload, which does not read this file; move the entry to the environment, or add the variable to liveVariables`,
      );
  }

  private overrideValues(text: string, source: string): Map<string, ReadonlyMap<string, ConfigValue>> {
    const overrides = new Map<string, ReadonlyMap<string, ConfigValue>>();
    for (const [asked, entry] of decodePinned(text, source).entries) {
      if (typeof entry !== 'object' || entry === null || Array.isArray(entry)) {
        throw new Error(`'${asked}' is not an object of values by path`);
      }
      const values = new Map(Object.entries(entry as Record<string, ConfigValue>));
      for (const [path, value] of values) {
        splitPath(path);
        checkDepth(value, `'${path}' of '${asked}'`);
        this.checkNotPreloaded(namespaceName(this.settings, asked), path, value);
        if (JSON.stringify([path, value]).includes('\uFFFD')) {
          const message = `'${path}' of '${asked}' in ${source} is applied with replacement characters; save the file as UTF-8`;
          this.settings.warn({ code: 'document-corrected', namespace: asked, message });
        }
      }
      overrides.set(namespaceName(this.settings, asked), values);
    }
    return overrides;
  }

  private warn(message: string): void {
    this.settings.warn({ code: 'pinned-unusable', message });
  }
}
