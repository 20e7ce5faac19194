import { type KeyRight, type StoreClient } from '@conclave/center-api';
import { clientspb } from '@conclave/protocol';
import { Injectable } from '@nestjs/common';
import { Member } from '../runtime/runtime.js';
import { rightOf } from './store-users.js';

/** After the last question, the members go on noting for this long which keys their clients use. */
const noteKeysSeconds = 3_600;

/** A program that uses the store, with the keys that it was seen using. */
export interface SeenClient {
  readonly client: StoreClient;
  readonly keys: readonly KeyRight[];
}

export interface SeenClients {
  readonly clients: readonly SeenClient[];
  readonly silentMembers: readonly string[];
  readonly areClientsUnknown?: boolean;
}

const { StoreClient_Login } = clientspb;

/** The programs that use the store, at all of its members. */
@Injectable()
export class StoreClients {
  constructor(private readonly member: Member) {}

  async list(): Promise<SeenClients> {
    if (this.member.remote !== undefined) return { clients: [], silentMembers: [], areClientsUnknown: true };
    const request = { only_own: false, note_keys_seconds: noteKeysSeconds };
    const answer = await this.member.call(
      '/conclave.v1.Clients/ListClients',
      clientspb.ListClientsRequest.encode(request).finish(),
    );
    const { clients, silent_members } = clientspb.ListClientsResponse.decode(answer);
    return { clients: withoutReplaced(clients.map(clientOf)).sort(byUrgency), silentMembers: silent_members };
  }
}

function clientOf(one: clientspb.StoreClient): SeenClient {
  const { app, env, user, refusal } = one;
  const login =
    one.login === StoreClient_Login.RIGHT
      ? 'right'
      : one.login === StoreClient_Login.WRONG
        ? 'wrong'
        : 'none';
  const client = {
    address: one.address,
    program: one.program,
    ...(app === '' ? {} : { app }),
    ...(env === '' ? {} : { env }),
    members: one.members,
    isConnected: one.is_connected,
    lastSeen: Number(one.last_seen),
    login,
    ...(user === '' ? {} : { user }),
    ...(refusal === '' ? {} : { refusal }),
  } satisfies StoreClient;
  return { client, keys: one.keys.map(rightOf) };
}

/**
 * An instance that was started again with a token is another client than the one before. So a client of an app that
 * is gone does not count any more when the app was seen later with a right login.
 */
function withoutReplaced(seen: readonly SeenClient[]): SeenClient[] {
  const placeOf = ({ app, env }: StoreClient): string => `${app}\n${env}`;
  const provedAt = new Map<string, number>();
  for (const { client } of seen) {
    if (client.app === undefined || client.login !== 'right') continue;
    provedAt.set(placeOf(client), Math.max(client.lastSeen, provedAt.get(placeOf(client)) ?? 0));
  }
  return seen.filter(
    ({ client }) => client.isConnected || client.lastSeen >= (provedAt.get(placeOf(client)) ?? 0),
  );
}

/** Clients that would be shut out come first, then those that were seen last. */
function byUrgency({ client: a }: SeenClient, { client: b }: SeenClient): number {
  return Number(a.login === 'right') - Number(b.login === 'right') || b.lastSeen - a.lastSeen;
}
