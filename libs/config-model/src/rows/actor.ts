import { type ConfigTree, type ConfigValue, isTree, setMember } from '../value.js';
import { type RowReader } from './row-reader.js';

/** The author of a change in the config center. */
export interface Actor {
  readonly kind: 'person' | 'program';
  readonly name: string;
  /** False if the name was not authenticated. Stored records keep this flag permanently. */
  readonly verified: boolean;
  /** For a pipeline: the run, from the signed token of its CI provider. */
  readonly run?: {
    /** Who triggered it, by the provider's host and user ID: `ci:github.com:1001`. */
    readonly login: string;
    /** Their username at that time. */
    readonly name: string;
    readonly url: string;
  };
}

/** The author's name and, for a pipeline, who triggered the run: `ci:github.com:1001 (ann)`. */
export function namesOfActor({ name, run }: Actor): readonly string[] {
  return run === undefined ? [name] : [name, `${run.login} (${run.name})`];
}

/** The author and the time of the last change of a path. */
export interface ChangeNote {
  readonly by: Actor;
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** Set when the change only encrypts the released secrets with a newer key. */
  readonly isRotation?: true;
}

/** The notes by path. Plain text has one note, at the empty path. */
export type ChangeNotes = ReadonlyMap<string, ChangeNote>;

/** @throws ConfigModelError `invalid-row`. */
export function readActor(row: RowReader, field: string): Actor {
  return actorOf(row, field, row.object(field));
}

/** Reads the notes of a row. A missing field means no notes. @throws ConfigModelError `invalid-row`. */
export function readNotes(row: RowReader, field: string): ChangeNotes {
  return new Map(
    Object.entries(row.object(field)).map(([path, note]) => {
      const place = `${field}.${path}`;
      const { by, at, isRotation } = isTree(note) ? note : {};
      if (typeof at !== 'number' || by === undefined || !isTree(by)) throw row.wrong(place, 'a note');
      return [path, { by: actorOf(row, `${place}.by`, by), at, ...(isRotation === true && { isRotation }) }];
    }),
  );
}

/** Encodes the notes as an object; undefined when there are none. */
export function notesField(notes: ChangeNotes | undefined): ConfigTree | undefined {
  if (notes === undefined || notes.size === 0) return undefined;
  const field: Record<string, ConfigValue> = {};
  for (const [path, note] of notes) setMember(field, path, { ...note, by: { ...note.by } });
  return field;
}

function actorOf(row: RowReader, place: string, fields: ConfigTree): Actor {
  const { kind, name, verified } = fields;
  if (
    (kind !== 'person' && kind !== 'program') ||
    typeof name !== 'string' ||
    typeof verified !== 'boolean'
  ) {
    throw row.wrong(place, 'an actor (kind, name, verified)');
  }
  return { kind, name, verified, ...runOf(fields['run']) };
}

function runOf(value: ConfigValue | undefined): Pick<Actor, 'run'> {
  const { login, name, url } = value !== undefined && isTree(value) ? value : {};
  const isRun = typeof login === 'string' && typeof name === 'string' && typeof url === 'string';
  return isRun ? { run: { login, name, url } } : {};
}
