import { type NeededAccess } from '../../auth/access-check.js';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { type ByteString } from '../../backend/backend.js';
import { rangeBounds } from '../../mvcc/range-bounds.js';
import { type RequestCaller } from '../method.js';
import { type OpenWatch } from '../watch/open-watches.js';
import { type ClientList } from './client-list.js';
import { UsedKeys } from './used-keys.js';

/** The most permissions of one client, and of all together. */
const permissionsMax = 200;
const permissionsOfAll = 200_000;
/** The leases of one client that are remembered. */
const leasesMax = 10_000;
/** Whoever asked for the notes has this long to read them when their time is over. */
const keptMs = 3_600_000;

/**
 * Notes which keys the clients use, for as long as somebody wants to know. Nothing is noted or computed at other times.
 */
export class KeyNotes {
  private until: number | undefined;
  private isNoting = false;

  constructor(
    private readonly clients: ClientList,
    private readonly keysOf: (lease: bigint) => Iterable<ByteString>,
  ) {}

  /** True while requests must be told to `note`. */
  get isOn(): boolean {
    return this.isNoting;
  }

  /** @param watches Those that are open now. Later ones are noted when they begin. */
  begin(now: number, forMs: number, watches: Iterable<OpenWatch>): void {
    this.until = Math.max(this.until ?? 0, now + forMs);
    if (this.isNoting) return;
    this.isNoting = true;
    for (const watch of watches) {
      const touched = new TouchedKeys();
      for (const bounds of watch.ranges()) touched.bounds(bounds);
      this.note(watch.context, touched);
    }
  }

  /** Must be called at each tick of the member, with the monotonic time. */
  tick(now: number): void {
    if (this.until === undefined || now < this.until) return;
    if (this.isNoting) this.end();
    if (now < this.until + keptMs) return;
    this.until = undefined;
    for (const client of this.clients.all()) client.keys = undefined;
  }

  note(request: RequestCaller, needed: NeededAccess): void {
    if (typeof needed === 'string') return;
    const client = this.clients.connectionOf(request)?.client;
    if (client === undefined) return;
    client.keys ??= new UsedKeys(this.permissionsOfEach());
    for (const bounds of needed.read) client.keys.add(bounds, 'read');
    for (const bounds of needed.written) client.keys.add(bounds, 'write');
    for (const lease of needed.readLeases) this.noteLease(client.keys, lease, 'read');
    for (const lease of needed.leases) {
      // Keys that the client attaches later are noted with their puts.
      if (client.leases.has(lease)) continue;
      if (client.leases.size >= leasesMax) client.leases.clear();
      client.leases.add(lease);
      this.noteLease(client.keys, lease, 'write');
    }
  }

  private noteLease(keys: UsedKeys, lease: bigint, type: 'read' | 'write'): void {
    for (const key of this.keysOf(lease)) keys.add(rangeBounds(key, ''), type);
  }

  private permissionsOfEach(): number {
    return Math.max(20, Math.min(permissionsMax, Math.floor(permissionsOfAll / this.clients.size)));
  }

  private end(): void {
    this.isNoting = false;
    for (const client of this.clients.all()) client.leases.clear();
  }
}
