// What an application must run. It imports nothing from the SDK.
import { storedValues } from './documents.js';
import { type Declarations, defaultOf, type Property, type Release, type Start } from './scenario.js';

const neverReleased: Release = { kind: 'release', entries: {}, limit: undefined };
const limitMax = 100;

export class Model {
  /** Undefined without a process. */
  running: Release | undefined;
  /** The release with which the process has started. */
  started: Release | undefined;
  private current = neverReleased;
  private cached: Release | undefined;
  private fault: 'none' | 'lost data' | 'unreadable base' = 'none';

  constructor(private readonly declarations: Declarations) {}

  release(release: Release): void {
    [this.current, this.fault] = [release, 'none'];
    this.catchUp();
  }

  /** False for a fault that needs a release, if the store has none. */
  permits({ fault }: Start): boolean {
    return fault !== 'unreadable base' || (this.fault === 'none' && this.current !== neverReleased);
  }

  start({ fault, cache }: Start): void {
    if (cache === 'lost') this.cached = undefined;
    if (fault === 'lost data' || fault === 'unreadable base') this.fault = fault;
    const isReadable = fault !== 'outage' && this.fault !== 'unreadable base';
    // Without a cache, nothing shows that an empty store once had a release.
    const newest = this.fault === 'lost data' ? (this.cached ?? neverReleased) : this.current;
    const chosen = isReadable && this.accepts(newest) ? newest : this.cached;
    this.started = this.running = this.canLoad() ? chosen : undefined;
    // The defaults are no release, so no later start may fall back to them.
    if (this.running !== undefined && this.running !== neverReleased) this.cached = this.running;
  }

  /** A running process applies the current release if it is valid. */
  catchUp(): void {
    const isReleased = this.fault === 'none' && this.current !== neverReleased;
    if (this.running !== undefined && isReleased && this.accepts(this.current))
      this.running = this.cached = this.current;
  }

  /** By property, with the declared types. */
  classValues({ entries, limit }: Release): Record<string, unknown> {
    const values = this.declarations.properties.map((property) => {
      const initial =
        property.source === 'default' && property.place !== 'item' ? defaultOf(property.kind) : undefined;
      const meaning = entries[property.name]?.meaning;
      return [property.name, meaning ?? initial] as const;
    });
    return { ...Object.fromEntries(values), limit: limit ?? 1 };
  }

  /** What the readers without declarations get. */
  documentValues(release: Release): Record<string, unknown> {
    return storedValues(this.declarations, release);
  }

  private canLoad(): boolean {
    const { properties, hasAsynchronousValidator } = this.declarations;
    return !hasAsynchronousValidator && properties.every(isComplete);
  }

  private accepts({ entries, limit }: Release): boolean {
    const { properties, schema } = this.declarations;
    const isLimitValid = limit === undefined || (limit <= limitMax && schema !== 'incomplete');
    const stored = properties.flatMap(({ name }) => entries[name] ?? []);
    return isLimitValid && stored.every(({ meaning, isMisplaced }) => meaning !== undefined && !isMisplaced);
  }
}

function isComplete({ source, place, hasType }: Property): boolean {
  return source !== 'nothing' && (place !== 'item' || hasType);
}
