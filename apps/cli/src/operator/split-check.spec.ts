import { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { type DefineCommand } from './define-command.js';
import { addEndpointCommands } from './endpoint-commands.js';

type Action = (session: unknown, flags: object) => Promise<number>;

interface Responder {
  readonly id: bigint;
  /** Its member IDs before and after a wait. Without them, it rejects the request. */
  readonly lists?: readonly (readonly bigint[])[];
  readonly rejectsToken?: boolean;
  readonly isLearner?: boolean;
  readonly errors?: readonly string[];
}

const invalidToken = Object.assign(new Error('invalid auth token'), {
  retryable: false,
  reason: 'InvalidAuthToken',
});

/** Runs a command with `--cluster`, connected to m1. Returns the exit code and the errors. */
async function run(
  command: string,
  responders: Readonly<Record<string, Responder>>,
  { endpoints = ['m1'], urlOf = (id: bigint): string => `m${id}` } = {},
): Promise<string> {
  const actions = new Map<string, Action>();
  const define = (parent: Command, name: string, _help: string, action: Action): Command => {
    actions.set(name, action);
    return parent.command(name);
  };
  addEndpointCommands(new Command(), define as unknown as DefineCommand);
  let waits = 0;
  const listOf = (endpoint: string) => responders[endpoint]!.lists?.at(waits === 0 ? 0 : -1);
  const cluster = {
    members: () => Promise.resolve(listOf('m1')!.map((id) => ({ id, clientUrls: [urlOf(id)] }))),
    call(method: string, _request: object, { endpoint }: { endpoint: string }): Promise<object> {
      const { id, isLearner, rejectsToken, errors = [] } = responders[endpoint]!;
      if (rejectsToken) return Promise.reject(invalidToken);
      if (method === 'status')
        return Promise.resolve({
          header: { member_id: id },
          leader: 1n,
          version: '',
          dbSizeInUse: 0n,
          isLearner,
          errors,
        });
      const members = listOf(endpoint)?.map((ID) => ({ ID }));
      return members === undefined ? Promise.reject(new Error('rejected')) : Promise.resolve({ members });
    },
  };
  const lines: string[] = [];
  const session = {
    endpoints,
    client: { cluster },
    terminal: {
      tell: (line: string) => lines.push(line),
      now: () => 0,
      wait: () => Promise.resolve(waits++),
    },
    explain: (error: Error) => Promise.resolve(error.message),
    show: () => undefined,
  };
  return [await actions.get(command)!(session, { cluster: true }), ...lines].join(' ');
}

const two = [1n, 2n];
const three = [1n, 2n, 3n];
const m1 = { id: 1n, lists: [two] };

describe.each(['status', 'health'])('%s --cluster', (command) => {
  it('fails if a listed URL responds with another ID', async () => {
    expect(await run(command, { m1, m2: { id: 9n, lists: [two] } })).toMatch(
      /^1 m2: responds as member 9, but is listed as 2;/,
    );
  });

  it('fails if a member list differs twice', async () => {
    expect(await run(command, { m1, m2: { id: 2n, lists: [[2n]] } })).toMatch(
      /^1 m2: lists the members 2, but another endpoint lists 1, 2;/,
    );
  });

  it('fails if it is connected to the member that has split off', async () => {
    const responders = { m1: { id: 1n, lists: [[1n]] }, m2: { id: 2n, lists: [three] } };
    expect(await run(command, responders, { endpoints: ['m1', 'm2'] })).toMatch(/^1 m2: lists the members/);
  });

  it('fails if an unlisted endpoint rejects the token of the connected member', async () => {
    const responders = { m1: { id: 1n, lists: [[1n]] }, m2: { id: 2n, rejectsToken: true } };
    expect(await run(command, responders, { endpoints: ['m1', 'm2'] })).toBe('1 m2: invalid auth token');
  });

  it('passes while a membership change reaches either member', async () => {
    expect(await run(command, { m1, m2: { id: 2n, lists: [three, two] } })).toBe('0');
    expect(await run(command, { m1: { id: 1n, lists: [two, three] }, m2: { id: 2n, lists: [three] } })).toBe(
      '0',
    );
  });

  it('passes with a learner, which serves no member list', async () => {
    expect(await run(command, { m1, m2: { id: 2n, isLearner: true } })).toBe('0');
  });

  it('passes with members that advertise one load balancer', async () => {
    expect(await run(command, { m1 }, { urlOf: () => 'm1' })).toBe('0');
  });
});

it('accepts a missing member list only from a member that reports errors', async () => {
  expect(await run('status', { m1, m2: { id: 2n, errors: ['in doubt'] } })).toBe('0');
  expect(await run('status', { m1, m2: { id: 2n } })).toBe('1 m2: rejected');
});
