import { describe, expect, it } from 'vitest';
import { ConclaveError } from '../base/errors.js';
import { type Listing } from '../base/handover.js';
import { type HandoverWarning } from '../base/host.js';
import { FakeStore } from '../memory/fake-store.js';
import { VirtualClock } from '../testing/virtual-clock.js';
import { claimLine, parseClaim, revisionLine } from './claim-files.js';
import { type Close, type ConnectionEvents, type Folder, type FolderEntry } from './folder.js';
import { LocalHandover } from './local-handover.js';

const clusterId = 0x1001n;

interface FakeSocket {
  /** The error of a connection attempt. Undefined while the socket accepts connections. */
  error: string | undefined;
  readonly connections: Set<ConnectionEvents>;
  readonly onDisconnect: () => void;
}

/** One process's view of a folder in memory. */
class MemoryFolder implements Folder {
  readonly path = '/memory';
  problem: Error | undefined;
  operations = 0;
  socket: FakeSocket | undefined;
  private readonly closers = new Set<Close>();

  constructor(
    private readonly files: Map<string, string | FakeSocket>,
    private readonly name: string,
  ) {}

  prepare(): void {
    this.operations += 1;
    if (this.problem !== undefined) throw this.problem;
  }

  randomName(): string {
    return this.name;
  }

  listen(name: string, onDisconnect: () => void): Promise<Close> {
    this.socket = { error: undefined, connections: new Set(), onDisconnect };
    this.files.set(name, this.socket);
    return Promise.resolve(() => this.disconnectAll('ECONNREFUSED'));
  }

  connect(name: string, events: ConnectionEvents): Close {
    this.operations += 1;
    const socket = this.files.get(name);
    if (typeof socket !== 'object' || socket.error !== undefined) {
      const code = typeof socket === 'string' ? 'ECONNREFUSED' : (socket?.error ?? 'ENOENT');
      queueMicrotask(() => events.ended(code));
      return () => undefined;
    }
    socket.connections.add(events);
    queueMicrotask(() => events.connected());
    const close = (): void => {
      if (socket.connections.delete(events)) queueMicrotask(socket.onDisconnect);
    };
    this.closers.add(close);
    return close;
  }

  entries(): readonly FolderEntry[] {
    this.prepare();
    return [...this.files].map(([name, content]) => ({ name, isSocket: typeof content !== 'string' }));
  }

  read(name: string): string | undefined {
    const content = this.files.get(name);
    return typeof content === 'string' ? content : undefined;
  }

  append(name: string, text: string): void {
    this.prepare();
    this.files.set(name, (this.read(name) ?? '') + text);
  }

  remove(name: string): void {
    this.files.delete(name);
  }

  /** Closes the accepted connections. New ones then fail with `error`, if there is one. */
  disconnectAll(error: string | undefined): void {
    if (this.socket === undefined) return;
    this.socket.error = error;
    const connections = [...this.socket.connections];
    this.socket.connections.clear();
    for (const events of connections) events.ended(undefined);
  }

  kill(): void {
    this.disconnectAll('ECONNREFUSED');
    for (const close of this.closers) close();
  }
}

interface Process {
  readonly folder: MemoryFolder;
  readonly handover: LocalHandover;
  readonly leaseId: bigint;
}

class Machine {
  readonly clock = new VirtualClock();
  readonly store = new FakeStore(this.clock);
  readonly files = new Map<string, string | FakeSocket>();
  readonly warnings: HandoverWarning[] = [];

  async start(name: string): Promise<Process> {
    const { store, clock } = this;
    const folder = new MemoryFolder(this.files, name);
    const handover = new LocalHandover({
      folder,
      store,
      clock,
      warn: (warning) => this.warnings.push(warning),
    });
    return { folder, handover, leaseId: (await store.leaseGrant({ TTL: 3_600n, ID: 0n })).ID };
  }

  async list({ handover, leaseId }: Process, keys: readonly string[], cluster = clusterId): Promise<Listing> {
    const listing = handover.list({ clusterId: cluster, leaseId, keys });
    await listing.ready;
    return listing;
  }

  /** Starts a process that has one key, named like the process. */
  async holder(name: string): Promise<Process & { readonly listing: Listing }> {
    const process = await this.start(name);
    const listing = await this.list(process, [name]);
    listing.setRevision(this.store.putKey(name, '', process.leaseId));
    return { ...process, listing };
  }

  get names(): readonly string[] {
    return [...this.files.keys()].sort();
  }
}

describe('after a kill', () => {
  it.each([
    ['earlier', 'a', 'b'],
    ['later', 'b', 'a'],
  ] as const)(
    'deletes the listed keys of a process that started %s, and keeps its lease',
    async (_, killed, peer) => {
      const machine = new Machine();
      const processes = { a: await machine.holder('a'), b: await machine.holder('b') };
      machine.store.putKey('unlisted', '', processes[killed].leaseId);
      processes[killed].folder.kill();
      await machine.clock.advance(2);
      expect(machine.store.keys()).toEqual([peer, 'unlisted']);
      expect(machine.names).toEqual([`${peer}.1.claim`, `${peer}.sock`]);
    },
  );

  it('deletes the keys of a predecessor before the first claim of a restarted process is ready', async () => {
    const machine = new Machine();
    const killed = await machine.start('a');
    await machine.list(killed, ['one', 'two']);
    for (const key of ['one', 'two']) machine.store.putKey(key, '', killed.leaseId);
    killed.folder.kill();
    await machine.list(await machine.start('b'), ['b']);
    expect(machine.store.keys()).toEqual([]);
  });

  it('keeps a key with another lease or another revision, and that of a removed claim', async () => {
    const machine = new Machine();
    const { store } = machine;
    const killed = await machine.holder('a');
    store.deleteKey('a');
    store.putKey('a', '', killed.leaseId);
    await machine.list(killed, ['other-lease']);
    store.putKey('other-lease', '', (await machine.holder('b')).leaseId);
    (await machine.list(killed, ['removed'])).remove();
    store.putKey('removed', '', killed.leaseId);
    killed.folder.kill();
    await machine.clock.advance(1_000);
    expect(store.keys()).toEqual(['a', 'b', 'other-lease', 'removed']);
    expect(machine.names).toEqual(['b.1.claim', 'b.sock']);
  });

  it('deletes a key whose put arrives after the first deletion', async () => {
    const machine = new Machine();
    const killed = await machine.start('a');
    await machine.list(killed, ['a']);
    killed.folder.kill();
    await machine.holder('b');
    machine.store.putKey('a', '', killed.leaseId);
    await machine.clock.advance(500);
    expect(machine.store.keys()).toEqual(['b']);
  });

  it('retries through an outage, and delays the first claim by at most 1 s', async () => {
    const machine = new Machine();
    (await machine.holder('a')).folder.kill();
    const restarted = await machine.start('b');
    machine.store.partition();
    const listed = machine.list(restarted, ['b']);
    await machine.clock.advance(1_000);
    await listed;
    await machine.clock.advance(20_000);
    machine.store.heal();
    await machine.clock.advance(6_000);
    expect(machine.store.keys()).toEqual([]);
  });

  it('leaves the claims of another cluster to a process of that cluster', async () => {
    const machine = new Machine();
    (await machine.holder('a')).folder.kill();
    await machine.list(await machine.start('b'), ['b'], 7n);
    expect(machine.store.calls).not.toContain('txn');
    await machine.holder('c');
    expect(machine.store.keys()).toEqual(['c']);
  });

  it('keeps denied and unreadable claims for 10 minutes, without retrying', async () => {
    const machine = new Machine();
    (await machine.holder('a')).folder.kill();
    machine.files.set('a.2.claim', '{"version":2}\n');
    let attempts = 0;
    machine.store.txn = () =>
      Promise.reject(new ConclaveError('unauthorized', `denial ${(attempts += 1)}`, false));
    await machine.holder('b');
    await machine.clock.advance(599_000);
    expect(machine.names).toEqual(['a.1.claim', 'a.2.claim', 'a.sock', 'b.1.claim', 'b.sock']);
    await machine.clock.advance(1_000);
    expect([attempts, ...machine.names]).toEqual([1, 'b.1.claim', 'b.sock']);
  });
});

describe('the proof', () => {
  it.each(['EAGAIN', 'ETIMEDOUT', 'EACCES', 'ECONNRESET', undefined])(
    'is not a closed connection followed by %s, and a later refusal still counts',
    async (code) => {
      const machine = new Machine();
      const [holder, peer] = [await machine.holder('a'), await machine.holder('b')];
      holder.folder.disconnectAll(code);
      await machine.clock.advance(10_000);
      expect(machine.store.keys()).toEqual(['a', 'b']);
      expect(machine.names).toContain('a.1.claim');
      expect(peer.folder.operations).toBeLessThan(30);
      holder.folder.kill();
      await machine.clock.advance(1_000);
      expect(machine.store.keys()).toEqual(['b']);
    },
  );

  it.each([
    ['a missing socket file', (files: Machine['files']) => files.delete('a.sock')],
    ['a file that is no socket', (files: Machine['files']) => files.set('a.sock', '')],
  ])('is not %s', async (_, damage) => {
    const machine = new Machine();
    await machine.holder('a');
    damage(machine.files);
    await machine.holder('b');
    await machine.clock.advance(10_000);
    expect(machine.store.keys()).toEqual(['a', 'b']);
    expect(machine.names).toContain('a.1.claim');
  });

  it('is not a socket file that disappears while a peer is connected', async () => {
    const machine = new Machine();
    const holder = await machine.holder('a');
    await machine.holder('b');
    machine.files.delete('a.sock');
    holder.folder.disconnectAll(undefined);
    await machine.clock.advance(10_000);
    expect(machine.store.keys()).toEqual(['a', 'b']);
  });
});

describe('a client', () => {
  it('does no I/O without a claim', async () => {
    const { handover, folder } = await new Machine().start('a');
    handover.close();
    expect(folder.operations).toBe(0);
  });

  it('listens after close until its last claim is removed, and then leaves nothing', async () => {
    const machine = new Machine();
    const [holder, peer] = [await machine.holder('a'), await machine.holder('b')];
    holder.handover.close();
    await machine.clock.advance(10_000);
    expect(machine.store.keys()).toEqual(['a', 'b']);
    expect(machine.names).toContain('a.sock');
    for (const { listing, handover } of [holder, peer]) {
      listing.remove();
      handover.close();
    }
    await machine.clock.settle();
    expect(machine.names).toEqual([]);
    expect(machine.clock.timers).toBe(machine.store.liveLeases.length);
  });

  it('never lists a claim that was removed before it was ready', async () => {
    const machine = new Machine();
    const { handover, leaseId } = await machine.start('a');
    const listing = handover.list({ clusterId, leaseId, keys: ['a'] });
    listing.remove();
    await listing.ready;
    listing.setRevision(5n);
    expect(machine.names).toEqual(['a.sock']);
  });

  it.each(['first', 'second'])('warns once if the folder is unusable from the %s claim on', async (from) => {
    const machine = new Machine();
    const process = await machine.start('a');
    if (from === 'second') await machine.list(process, ['a']);
    process.folder.problem = new Error('no space left');
    for (const key of ['b', 'c']) (await machine.list(process, [key])).setRevision(5n);
    expect(machine.warnings).toEqual([
      { code: 'handover-unavailable', message: expect.stringContaining('(no space left)') },
    ]);
  });
});

describe('the format', () => {
  const first = '{"version":1,"cluster":"4097","lease":"7","keys":["/locks/billing/7"]}\n';
  const second = '{"revision":"12"}\n';
  const claim = { clusterId, leaseId: 7n, keys: ['/locks/billing/7'] };

  it('writes and reads version 1', () => {
    expect(claimLine(claim) + revisionLine(12n)).toBe(first + second);
    expect(parseClaim(first + second)).toEqual({ ...claim, revision: 12n });
  });

  it('never reads a wrong value from a file that was cut short', () => {
    const whole = first + second;
    for (let length = 0; length < whole.length; length += 1)
      expect([undefined, { ...claim, revision: 0n }, { ...claim, revision: 12n }]).toContainEqual(
        parseClaim(whole.slice(0, length)),
      );
  });

  it.each([
    'null',
    '[]',
    '\0\0\0',
    first.replace('"version":1', '"version":2'),
    first.replace('"7"', '"0"'),
    first.replace('"7"', '7'),
    first.replace('"7"', '"18446744073709551616"'),
    first.replace('"4097"', '"0"'),
    first.replace('"/locks/billing/7"', '""'),
    first.replace('["/locks/billing/7"]', '"/locks/"'),
  ])('ignores %j', (text) => {
    expect(parseClaim(text)).toBeUndefined();
  });
});
