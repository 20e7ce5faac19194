import { type DocumentFormat, documentFormats } from '../formats/document.js';
import { type Actor, readActor } from './actor.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The common fields of the rows below `/conclave/meta/`: creation time and author. */
interface Made {
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
  readonly createdBy: Actor;
  /** The name of the object that this one is a clone of. Only that clone may be repeated. */
  readonly clonedFrom?: string;
}

export interface AppRow extends Made {
  readonly description?: string;
}

export interface EnvRow extends Made {
  /** Lists are sorted by this number, then by name. */
  readonly order: number;
  readonly production: boolean;
  /** True when silence in preflight blocks a release too. */
  readonly enforcePreflight?: boolean;
  readonly description?: string;
}

/** A namespace of an app. The row applies to all environments. */
export interface NamespaceRow extends Made {
  readonly format: DocumentFormat;
  /** True when other apps may extend it. */
  readonly public: boolean;
  /** The revision since which it has been public; default: that of this row. */
  readonly publicSince?: string | undefined;
  readonly description?: string;
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeApp(text: string): AppRow {
  const row = RowReader.open(text, 'the app');
  return { ...made(row), ...described(row) };
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeEnv(text: string): EnvRow {
  const row = RowReader.open(text, 'the environment');
  return {
    ...made(row),
    ...described(row),
    order: row.integer('order'),
    production: row.boolean('production'),
    ...(row.has('enforcePreflight') ? { enforcePreflight: row.boolean('enforcePreflight') } : {}),
  };
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeNamespace(text: string): NamespaceRow {
  const row = RowReader.open(text, 'the namespace');
  return {
    ...made(row),
    ...described(row),
    format: row.oneOf('format', documentFormats),
    public: row.boolean('public'),
    ...(row.has('publicSince') ? { publicSince: row.bigint('publicSince').toString() } : {}),
  };
}

/** Encodes the row of an app, an environment or a namespace. */
export function encodeCatalogueRow(row: AppRow | EnvRow | NamespaceRow): string {
  return JSON.stringify({ version: rowVersion, ...row });
}

function made(row: RowReader): Made {
  const clonedFrom = row.optionalString('clonedFrom');
  return {
    createdAt: row.integer('createdAt'),
    createdBy: readActor(row, 'createdBy'),
    ...(clonedFrom === undefined ? {} : { clonedFrom }),
  };
}

function described(row: RowReader): { readonly description?: string } {
  const description = row.optionalString('description');
  return description === undefined ? {} : { description };
}
