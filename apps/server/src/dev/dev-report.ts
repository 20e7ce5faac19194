import { type FolderChange } from './folder-publisher.js';
import { type FolderMistake, nameOf } from './folder-scan.js';
import { type ForeignRelease } from './folder-update.js';

/** The maximum number of paths in one line. */
const namedMax = 8;

/** Describes the change of a namespace in one line. Values are never shown, because they may be secret. */
export function changeLine(change: FolderChange): string {
  const name = nameOf(change.id);
  if (change.kind === 'withdrawn')
    return `withdrawn  ${name}  (its file was deleted; release ${change.release} was current)`;
  const { file, release, keys } = change;
  const head = `${change.kind === 'published' ? 'published' : 'unchanged'}  ${name}  release ${release}  (${file})`;
  if (change.kind === 'unchanged') return `${head}: ${counted(keys)}`;
  const isFirst = change.changed.length + change.removed.length === 0 && change.added.length === keys;
  if (isFirst) return `${head}: ${counted(keys)}`;
  const parts = [
    list('changed', change.changed),
    list('added', change.added),
    list('removed', change.removed),
  ];
  return `${head}: ${parts.filter((part) => part !== '').join('; ') || 'the same values'}`;
}

/** Describes a release that came from another client in one line. */
export function foreignLine({ kind, id, file, release, author }: ForeignRelease): string {
  const head = `${kind.padEnd(10)} ${nameOf(id)}  release ${release} of ${author}  (${file})`;
  if (kind === 'written') return head;
  return `${head}: the file was saved in the meantime and is unchanged; save it again to release it instead`;
}

/** Begins with `file:line:column`, which editors and terminals can open. */
export function mistakeLine(folder: string, mistake: FolderMistake, inForce: bigint | undefined): string {
  const { file, position, problem, remedy } = mistake;
  const place = position === undefined ? '' : `:${position.line}:${position.column}`;
  const stays = inForce === undefined ? 'nothing of it is served' : `release ${inForce} stays current`;
  return `invalid    ${folder}/${file}${place}: ${problem}; ${remedy} (${stays})`;
}

function counted(keys: number): string {
  return keys === 1 ? '1 key' : `${keys} keys`;
}

function list(what: string, paths: readonly string[]): string {
  if (paths.length === 0) return '';
  const named = paths.slice(0, namedMax).map((path) => path || 'the text');
  const rest = paths.length > namedMax ? ` and ${paths.length - namedMax} more` : '';
  return `${what} ${named.join(', ')}${rest}`;
}
