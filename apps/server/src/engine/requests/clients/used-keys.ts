import { Buffer } from 'node:buffer';
import { type Permission, type PermissionType } from '../../auth/account.js';
import { type ByteString } from '../../backend/backend.js';
import { IntervalSet } from '../../mvcc/interval-set.js';
import { isEmptyRange, type RangeBounds, rangeBounds } from '../../mvcc/range-bounds.js';

/** What was done with a range, as bits. */
const access = { read: 1, write: 2, readwrite: 3 } as const;
type Access = 1 | 2 | 3;
const typeOf: Readonly<Record<Access, PermissionType>> = { 1: 'read', 2: 'write', 3: 'readwrite' };

/** A range in the form of a request and of a permission. */
interface KeyRange {
  readonly key: ByteString;
  readonly rangeEnd: ByteString;
}

/** The folders in which the SDK keeps its locks and the like (libs/client/README.md, "Keys in the store"). */
const recipeFolder = /^(?:.*\/)?(?:locks|rwlocks|elections|topics|schedules|services)\/[^/]+\//s;
/** A key of an election that does not lie in its folder. */
const cededKey = /(?:^|\/)elections\/[^/]+\.ceded$/s;
/** Longer keys are noted as the prefix that they begin with. */
const keyMax = 1_024;
const everything: KeyRange = { key: '\0', rangeEnd: '\0' };

/**
 * The keys that a client was seen using, as a short list of permissions. Keys become the folder that they lie in. When
 * there are too many folders, those with the most siblings become the folder above them.
 *
 * Invariant: the permissions include all keys that were added.
 */
export class UsedKeys {
  private readonly ends = new Map<ByteString, Map<ByteString, Access>>();
  private count = 0;

  constructor(private readonly permissionsMax = 200) {}

  add(bounds: RangeBounds, type: PermissionType): void {
    if (!isEmptyRange(bounds)) this.addPermission({ ...generalised(bounds), type });
  }

  addPermission({ key, rangeEnd, type }: Permission): void {
    const isLong = key.length > keyMax || rangeEnd.length > keyMax;
    this.put(isLong ? widened({ key, rangeEnd }) : { key, rangeEnd }, access[type]);
    if (this.count > this.permissionsMax) this.shorten();
  }

  /** Sorted by key, without those that others include. */
  permissions(): readonly Permission[] {
    const sorted = [...this.ranges()].sort(byBounds);
    const [readable, writable] = [new IntervalSet(), new IntervalSet()];
    return sorted.flatMap(({ key, rangeEnd, used }) => {
      const { from, to } = rangeBounds(key, rangeEnd);
      const isRead = (used & access.read) !== 0 && !readable.covers(from, to);
      const isWritten = (used & access.write) !== 0 && !writable.covers(from, to);
      if (isRead) readable.add(from, to);
      if (isWritten) writable.add(from, to);
      const left = (isRead ? access.read : 0) | (isWritten ? access.write : 0);
      return left === 0 ? [] : [{ key, rangeEnd, type: typeOf[left as Access] }];
    });
  }

  private *ranges(): Iterable<KeyRange & { readonly used: Access }> {
    for (const [key, ends] of this.ends) {
      for (const [rangeEnd, used] of ends) yield { key, rangeEnd, used };
    }
  }

  private put({ key, rangeEnd }: KeyRange, used: Access): void {
    const ends = this.ends.get(key) ?? new Map<ByteString, Access>();
    const before = ends.get(rangeEnd);
    if (before !== undefined) return void ends.set(rangeEnd, (before | used) as Access);
    this.count++;
    ends.set(copied(rangeEnd), used);
    if (ends.size === 1) this.ends.set(copied(key), ends);
  }

  /** Leaves room for further permissions, so that this is seldom done. */
  private shorten(): void {
    let permissions = this.permissions();
    const isFull = permissions.length > 0.75 * this.permissionsMax;
    while (isFull && permissions.length > this.permissionsMax / 2) {
      const above = fullestFolder(permissions);
      this.replace(
        permissions.map(({ type, ...range }) => {
          const isBelow = above !== undefined && folderAbove(range) === above;
          return { ...(isBelow ? prefixRange(above) : above === undefined ? everything : range), type };
        }),
      );
      permissions = this.permissions();
    }
    this.replace(permissions);
  }

  private replace(permissions: readonly Permission[]): void {
    this.ends.clear();
    this.count = 0;
    for (const { type, ...range } of permissions) this.put(range, access[type]);
  }
}

/** Widens a range to the folder that is useful in a role. */
function generalised({ from, to, single }: RangeBounds): KeyRange {
  if (single) {
    const folder = recipeFolder.exec(from)?.[0] ?? from.slice(0, from.lastIndexOf('/') + 1);
    return folder === '' || cededKey.test(from) ? { key: from, rangeEnd: '' } : prefixRange(folder);
  }
  if (to === undefined) return { key: from, rangeEnd: '\0' };
  // The range of a prefix ends behind it. The pages of such a range have the same end.
  const prefix = before(to);
  if (prefix === '' || !from.startsWith(prefix)) return { key: from, rangeEnd: to };
  return prefixRange(recipeFolder.exec(prefix)?.[0] ?? prefix);
}

/** A part of a string would keep the whole key of a request in memory. */
function copied(part: ByteString): ByteString {
  return Buffer.from(part, 'latin1').toString('latin1');
}

/** Widens a range with long keys to a prefix, if it lies in one. */
function widened({ key, rangeEnd }: KeyRange): KeyRange {
  const prefix = key.slice(0, keyMax);
  const isInside = rangeEnd === '' || (rangeEnd !== '\0' && rangeEnd <= after(prefix));
  return isInside && key.length > keyMax ? prefixRange(prefix) : everything;
}

/** The folder that has the most permissions directly below it, and among equals the deepest. */
function fullestFolder(permissions: readonly Permission[]): ByteString | undefined {
  const counts = new Map<ByteString, number>();
  for (const permission of permissions) {
    const above = folderAbove(permission);
    if (above !== undefined) counts.set(above, (counts.get(above) ?? 0) + 1);
  }
  const [fullest] = [...counts].sort(([a, m], [b, n]) => n - m || b.length - a.length);
  return fullest?.[0];
}

/**
 * The folder above a key or a prefix. Names at the top have none, so they are put together by the first half of their
 * letters. Undefined for ranges of another form, and when there is nothing above.
 */
function folderAbove({ key, rangeEnd }: KeyRange): ByteString | undefined {
  if (rangeEnd !== '' && rangeEnd !== after(key)) return undefined;
  // The SDK escapes the slashes in a name, and `locks/invoice%2F` is far narrower than `locks/`.
  const escaped = key.slice(0, -1).lastIndexOf('%2F');
  const slash = Math.max(key.slice(0, -1).lastIndexOf('/'), escaped < 0 ? -1 : escaped + 2);
  const above = key.slice(0, slash >= 0 ? slash + 1 : key.length >> 1);
  return above === '' ? undefined : above;
}

function prefixRange(prefix: ByteString): KeyRange {
  return { key: prefix, rangeEnd: after(prefix) };
}

/** The end of the range of all keys with this prefix. */
function after(prefix: ByteString): ByteString {
  const last = prefix.replace(/\xff+$/, '');
  if (last === '') return '\0';
  return last.slice(0, -1) + String.fromCharCode(last.charCodeAt(last.length - 1) + 1);
}

/** The prefix whose range ends here. */
function before(end: ByteString): ByteString {
  const code = end.charCodeAt(end.length - 1);
  return code > 0 ? end.slice(0, -1) + String.fromCharCode(code - 1) : '';
}

/** A range comes before those that it includes. */
function byBounds(a: KeyRange, b: KeyRange): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1;
  const [first, second] = [rangeBounds(a.key, a.rangeEnd).to, rangeBounds(b.key, b.rangeEnd).to];
  if (first === second) return 0;
  return first === undefined || (second !== undefined && first > second) ? -1 : 1;
}
