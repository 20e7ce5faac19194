import { Command } from 'commander';
import { expect, it } from 'vitest';
import { type DefineCommand } from './define-command.js';
import { addEndpointCommands } from './endpoint-commands.js';
import { type Departure } from './outage.js';

type Action = (session: unknown, flags: object) => Promise<number>;

/** Runs `status --cluster` for one member that fails the login. */
async function statusWith(departure: Departure | undefined): Promise<[number, string | undefined]> {
  const actions = new Map<string, Action>();
  const define = (parent: Command, name: string, _help: string, action: Action): Command => {
    actions.set(name, action);
    return parent.command(name);
  };
  addEndpointCommands(new Command(), define as unknown as DefineCommand);
  const noLeader = Object.assign(new Error('no leader'), { retryable: true, reason: 'NoLeader' });
  const lines: string[] = [];
  const cluster = {
    members: () => Promise.resolve([{ id: 0xb2n, clientUrls: ['http://b'] }]),
    call: () => Promise.reject(noLeader),
  };
  const session = {
    endpoints: [],
    client: { cluster },
    terminal: { tell: () => undefined },
    explain: () => Promise.resolve('failed'),
    departureOf: () => Promise.resolve(departure),
    show: (_: unknown, shown: readonly string[]) => lines.push(...shown),
  };
  return [await actions.get('status')!(session, { cluster: true }), lines[1]];
}

it.each([
  [false, 0],
  [true, 1],
])('lists a member that checks no password (in doubt: %s), and exits with %i', async (isInDoubt, code) => {
  expect(await statusWith({ cause: 'b is out of service', isInDoubt })).toEqual([
    code,
    expect.stringMatching(/^http:\/\/b +b2( +-){7} +b is out of service$/),
  ]);
});

it('fails without a row for an unreachable member', async () => {
  expect(await statusWith(undefined)).toEqual([1, undefined]);
});
