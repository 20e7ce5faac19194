import { expect, it } from 'vitest';
import { Principal } from '../../platform/access/principal.js';
import { type SeenClients } from '../../platform/member/store-clients.js';
import { TokenService } from './token.service.js';

it.each<[string, Omit<SeenClients, 'clients'>, true | undefined]>([
  ['every member has responded', { silentMembers: [] }, undefined],
  ['a member has not responded', { silentMembers: ['b'] }, true],
  ['the center is standalone', { silentMembers: [], areClientsUnknown: true }, true],
])("marks a token's usage as unknown unless it sees all clients: %s", async (_, seen, isUsageUnknown) => {
  const users = { users: () => Promise.resolve(['shop@prod/k3f9xq']), rights: () => Promise.resolve([]) };
  const clients = { list: () => Promise.resolve({ clients: [], ...seen }) };
  const service = Reflect.construct(TokenService, [users, undefined, clients]) as TokenService;
  const tokens = await service.list(Principal.anybody);
  expect(tokens.map((token) => [token.clients, token.isUsageUnknown])).toEqual([[0, isUsageUnknown]]);
});
