import { type Lease, type LeaseState, type Validity } from '@conclave/client';
import { map, type Observable } from 'rxjs';
import { queueOf, rowsUnder } from '../history.js';
import { keys, sharedName } from '../keys.js';
import { type Context, endsAtDenial, Recording, show, type Subscriber } from './subscriber.js';

/** A reset stream, a cut-off member and an expired token must not cost a lease. A denial also covers renewals. */
function mayLoseLease(context: Context): boolean {
  return context.hasHad('outage', 'replace-store', 'hang-login', 'deny');
}

/** The rules for the state of something that keeps a key under `prefix` until it is lost. */
function kept(
  context: Context,
  prefix: string,
  create: () => Promise<Observable<LeaseState | Validity>>,
): Subscriber {
  const recording = Recording.after(context, async () => (await create()).pipe(map(({ kind }) => kind)));
  return {
    recording,
    mayEndWith: (end) => end === 'complete' && recording.last === 'lost' && mayLoseLease(context),
    lag: () => {
      const exists = rowsUnder(context.history.last, prefix).length > 0;
      const isKept = recording.last === 'alive' || recording.last === 'held';
      return isKept && exists
        ? undefined
        : `it stays ${recording.last}, and its key ${exists ? 'exists' : 'is missing'}`;
    },
    result: () => recording.last,
  };
}

async function attachKey({ client, id }: Context, lease: Lease): Promise<void> {
  try {
    await client.kv.put(`leased/${id}/key`, '', { lease: lease.id });
  } catch (error) {
    await lease.revoke();
    throw error;
  }
}

export function leaseState(context: Context): Subscriber {
  return kept(context, `leased/${context.id}/`, async () => {
    const lease = await context.client.leases.grant({ ttl: '15s' });
    await attachKey(context, lease);
    return lease.state$;
  });
}

export function sessionState(context: Context): Subscriber {
  return kept(context, `leased/${context.id}/`, async () => {
    const session = await context.client.locks.session();
    await attachKey(context, session.lease);
    return session.state$;
  });
}

export function validity(context: Context): Subscriber {
  const { client, id } = context;
  return kept(context, `locks/${id}/`, async () => (await client.locks.mutex(id).acquire()).validity$);
}

export function hold(context: Context): Subscriber {
  const { client, id, history } = context;
  const recording = new Recording(
    client.locks
      .mutex(sharedName, { value: id })
      .hold$()
      .pipe(map(() => 'held')),
  );
  return {
    recording,
    mayEndWith: (end) => endsAtDenial(context)(end) || (end === 'lock-lost' && mayLoseLease(context)),
    lag: () => {
      const queue = queueOf(history.last, keys.mutex);
      const isRight = recording.last === 'held' ? queue[0] === id : queue.indexOf(id) > 0;
      return isRight ? undefined : `it stays ${recording.last ?? 'waiting'} in ${show(queue)}`;
    },
    result: () => recording.last,
  };
}

export function participation(context: Context): Subscriber {
  const { client, id, history } = context;
  const state$ = client.elections.election(sharedName).participate({ value: id });
  const recording = new Recording(
    state$.pipe(
      map((state) =>
        state.role === 'candidate' ? `${state.ahead} behind ${state.leader?.text}` : state.role,
      ),
    ),
  );
  return {
    recording,
    mayEndWith: endsAtDenial(context),
    lag: () => {
      const queue = queueOf(history.last, keys.election);
      const expected = queue[0] === id ? 'leader' : `${queue.indexOf(id)} behind ${queue[0]}`;
      return recording.last === expected
        ? undefined
        : `it stays at ${show(recording.last)} in ${show(queue)}`;
    },
    result: () => recording.last,
  };
}
