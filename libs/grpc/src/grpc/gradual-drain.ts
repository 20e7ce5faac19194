/** A client's connection, as a stopping server sees it. */
export interface Guest {
  readonly isOpen: boolean;
  /** True when the client connects elsewhere on request, and then closes this connection. False once it has declined. */
  readonly canMove: boolean;
  askToMove(destination?: number): void;
  /** Rejects new calls. */
  drain(): void;
  /** Closes the connection unless a request waits for its response. Streams can resume elsewhere. */
  closeIfOnlyStreams(): void;
}

export interface GradualDrainOptions {
  /** Runs first, if there are enough clients for a gradual drain. */
  readonly prepare: (clients: number) => Promise<void>;
  /**
   * The clients of each other server, by the number that names it to a client. Moves even them out. Otherwise the last
   * server of a rolling restart would have almost all clients.
   */
  readonly loads?: () => Promise<ReadonlyMap<number, number>>;
  /** False while clients have no other server to go to. The gradual drain then ends. */
  readonly hasAlternative: () => boolean;
  /** How many clients can connect to the other servers at the same time. Default: 32. */
  readonly atOnce?: number;
}

export interface DrainCounts {
  /** The clients that left while they could move. */
  readonly moved: number;
  /** The clients whose connection the server closes. */
  readonly remaining: number;
}

interface Clock {
  now(): number;
  after(ms: number, callback: () => void): unknown;
}

const tickMs = 50;
/** A client that has not moved by then no longer holds up the next one. */
const moveMs = 3_000;
const drainMaxMs = 25_000;
/**
 * The port is closed, so a client with no other address has no connection from its batch until the restart. That must
 * fit in what remains of a default lease.
 */
const closingMaxMs = 4_000;
const closedPerTickMin = 5;

/**
 * When all clients of a server reconnect at once, their TLS handshakes keep the other servers from renewing leases in
 * time. So clients that can move do so a few at a time, and the others are then closed in batches. All are served until
 * their turn. It takes at most 25 s, and no time with few clients.
 */
export async function drainGradually(
  guests: readonly Guest[],
  clock: Clock,
  { prepare, loads, hasAlternative, atOnce = 32 }: GradualDrainOptions,
): Promise<DrainCounts> {
  if (guests.length <= atOnce) return { moved: 0, remaining: guests.length };
  const endsAt = clock.now() + drainMaxMs;
  await prepare(guests.length);
  const clients = new Map(await loads?.());
  // Closing is no faster than moving, and interrupts renewals, so it gets time only for clients that cannot move.
  const closingMs = (): number =>
    guests.filter((guest) => guest.isOpen && !guest.canMove).length > atOnce ? closingMaxMs : 0;
  await move(guests, clock, () => hasAlternative() && clock.now() < endsAt - closingMs(), atOnce, clients);
  const remaining = guests.filter((guest) => guest.isOpen).length;
  await closeInBatches(guests, clock, () => hasAlternative() && clock.now() < endsAt, atOnce);
  return { moved: guests.length - remaining, remaining };
}

/** Each client that has left or declined admits the next, so the pace follows what the other servers can absorb. */
async function move(
  guests: readonly Guest[],
  clock: Clock,
  mayContinue: () => boolean,
  atOnce: number,
  clients: Map<number, number>,
): Promise<void> {
  const waiting = guests.filter((guest) => guest.canMove);
  const askedAt = new Map<Guest, number>();
  let lastResponseAt = clock.now();
  while (mayContinue()) {
    const now = clock.now();
    for (const [guest, at] of askedAt) {
      const hasResponded = !guest.isOpen || !guest.canMove;
      if (hasResponded) lastResponseAt = now;
      if (hasResponded || now - at >= moveMs) askedAt.delete(guest);
    }
    if (now - lastResponseAt >= moveMs) return;
    for (const guest of waiting.splice(0, atOnce - askedAt.size)) {
      guest.askToMove(addToEmptiest(clients));
      askedAt.set(guest, now);
    }
    if (askedAt.size === 0) return;
    await tick(clock);
  }
}

function addToEmptiest(clients: Map<number, number>): number | undefined {
  const emptiest = [...clients].sort(([, a], [, b]) => a - b).at(0);
  if (emptiest !== undefined) clients.set(emptiest[0], emptiest[1] + 1);
  return emptiest?.[0];
}

async function closeInBatches(
  guests: readonly Guest[],
  clock: Clock,
  mayContinue: () => boolean,
  atOnce: number,
): Promise<void> {
  const waiting = guests.filter((guest) => guest.isOpen);
  const deadline = clock.now() + closingMaxMs;
  const batchSize = Math.max(closedPerTickMin, Math.ceil((waiting.length * tickMs) / closingMaxMs));
  let closing: Guest[] = [];
  while (waiting.length > atOnce && mayContinue() && clock.now() < deadline) {
    const batch = waiting.splice(0, batchSize);
    for (const guest of batch) guest.drain();
    await tick(clock);
    closing = [...closing, ...batch].filter((guest) => guest.isOpen);
    for (const guest of closing) guest.closeIfOnlyStreams();
  }
}

function tick(clock: Clock): Promise<void> {
  return new Promise((resolve) => void clock.after(tickMs, resolve));
}
