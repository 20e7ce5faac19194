import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MemberProcess } from '../members/member-process.js';
import { allMethods, badRequest } from './bad-input.js';
import { Chance } from './chance.js';

const requests = process.env['CONCLAVE_FULL'] === '1' ? 5_000 : 700;
const atOnce = 50;
const asIs = (bytes: Buffer): Buffer => bytes;

describe('a member that is sent requests at the edges of every type', () => {
  let member: MemberProcess;
  let client: Client;

  beforeAll(async () => {
    member = await MemberProcess.create('conclave');
    await member.start();
    client = new Client(member.address, credentials.createInsecure());
  });

  afterAll(async () => {
    client?.close();
    await member?.remove();
  });

  it('answers each, and goes on', { timeout: 600_000 }, async () => {
    // Alarm is omitted, because an alarm would make the member refuse most later requests.
    const methods = allMethods().filter(({ path }) => !path.endsWith('/Alarm'));
    const chance = new Chance(1);
    const codes = new Set<string>();
    let next = 0;
    const run = async (): Promise<void> => {
      while (next < requests) {
        const { path, method } = methods[next++ % methods.length]!;
        const request = badRequest(chance, method.input);
        const isUnary = method.methodKind === 'unary';
        codes.add(await (isUnary ? unary(path, request, metadataOf(chance)) : stream(path, request)));
        if (!isAlive())
          expect.fail(
            `it ended after ${path} with ${request.toString('hex')}:\n${member.output.slice(-3_000)}`,
          );
      }
    };
    await Promise.all(Array.from({ length: atOnce }, run));
    expect([...codes]).toEqual(expect.arrayContaining(['0', '3', '5', '9', '11', '13']));
    expect(await status()).toBe('0');
    // After the restart, the member applies again what it accepted.
    await member.stop('SIGKILL');
    await member.start();
    expect(await status()).toBe('0');
  });

  const status = (): Promise<string> =>
    unary('/etcdserverpb.Maintenance/Status', Buffer.alloc(0), new Metadata());

  function isAlive(): boolean {
    try {
      return process.kill(member.pid, 0);
    } catch {
      return false;
    }
  }

  function unary(path: string, request: Buffer, metadata: Metadata): Promise<string> {
    return new Promise((resolve) => {
      // These wait for as long as an earlier request holds the same name.
      const waits = path.endsWith('/Lock') || path.endsWith('/Campaign');
      const options = { deadline: Date.now() + (waits ? 200 : 20_000), waitForReady: true };
      client.makeUnaryRequest(path, asIs, asIs, request, metadata, options, (error) =>
        resolve(error === null ? '0' : String(error.code)),
      );
    });
  }

  /**
   * Sends one message and waits for the first answer or for the end. A watch that was created may have no
   * answer.
   */
  function stream(path: string, request: Buffer): Promise<string> {
    return new Promise((resolve) => {
      const call = client.makeBidiStreamRequest(path, asIs, asIs, { deadline: Date.now() + 100 });
      call.on('data', () => call.cancel());
      call.on('error', ({ code }: ServiceError) => resolve(String(code)));
      call.on('end', () => resolve('0'));
      call.write(request);
      call.end();
    });
  }
});

/** Metadata that gRPC clients may send with a request. */
function metadataOf(chance: Chance): Metadata {
  const metadata = new Metadata();
  const values = ['', 'true', 'false', '3.6', 'x'.repeat(2_000), '{}', '-1', '~'];
  for (const name of ['hasleader', 'token', 'authorization', 'client-api-version', 'grpc-trace', 'x-other'])
    if (chance.chance(0.1)) metadata.set(name, chance.pick(values));
  if (chance.chance(0.1)) metadata.set('token-bin', Buffer.from([0, 255]));
  return metadata;
}
