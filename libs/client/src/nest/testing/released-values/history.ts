import { type DocumentName, type Documents, type Values } from './scenario.js';

/** The number of one release for each document. */
export type Releases = Readonly<Partial<Record<DocumentName, number>>>;

/** All releases of a scenario, numbered from 1. */
export class History {
  private readonly releases: Documents[] = [];
  current: Releases = {};

  get newest(): number {
    return this.releases.length;
  }

  add(documents: Documents): void {
    const release = this.releases.push(documents);
    this.current = {
      ...this.current,
      ...Object.fromEntries(this.names(release).map((name) => [name, release])),
    };
  }

  /** The documents that were released together. */
  names(release: number): readonly DocumentName[] {
    return Object.keys(this.releases[release - 1] ?? {}) as DocumentName[];
  }

  values(name: DocumentName, release: number): Values {
    return this.releases[release - 1]?.[name] ?? {};
  }

  /** What a rollback releases: the previous content of each document that has one. */
  previous(names: readonly DocumentName[]): Documents {
    const entries = names.flatMap((name) => {
      const values = this.releases.flatMap((documents) => documents[name] ?? []).at(-2);
      return values === undefined ? [] : [[name, values] as const];
    });
    return Object.fromEntries(entries);
  }
}
