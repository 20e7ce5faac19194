import { Buffer } from 'node:buffer';
import { nodeRuntime } from '@conclave/grpc';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { metadataOf, peerPaths } from './introduction.js';
import { defaultLimits, openPeerChannel } from './peer-dependencies.js';
import { clusterId, TestMember } from './testing/test-member.js';

const question = Buffer.from('question');

describe('a question to another member', () => {
  let members: [TestMember, TestMember];

  beforeEach(async () => {
    members = [await TestMember.start(1n), await TestMember.start(2n)];
    const [a, b] = members;
    a.transport.setPeers(new Map([[b.id, [b.url]]]));
    b.transport.setPeers(new Map([[a.id, [a.url]]]));
  });

  afterEach(() => Promise.all(members.map((member) => member.remove())));

  const ask = (): Promise<string> =>
    members[0].transport.askForClients(2n, question, 2_000).then((answer) => Buffer.from(answer).toString());

  it('is answered by the other member as soon as they are connected and it runs', async () => {
    await expect(ask()).rejects.toThrow('member 2 is not connected');
    await vi.waitFor(() => expect(ask()).rejects.toThrow('this member is still starting'), {
      timeout: 10_000,
    });
    members[1].transport.onAskedForClients = (request) => Buffer.concat([request, Buffer.from('!')]);
    expect(await ask()).toBe('question!');
    await expect(members[0].transport.askForClients(3n, question, 2_000)).rejects.toThrow('no member 3');
  });

  it('about its condition gets only a complete response', async () => {
    const [a, b] = members;
    const condition = { isWorking: true, isDiskFull: false, appliedIndex: 7, slowestWrite: 0.1 };
    b.transport.condition = () => condition;
    await expect.poll(() => a.transport.requestCondition(2n, 2_000), { timeout: 10_000 }).toEqual(condition);
    b.transport.condition = () => ({ ...condition, appliedIndex: Number.NaN });
    await expect(a.transport.requestCondition(2n, 10_000)).rejects.toThrow('incomplete');
  });

  it('that a member does not understand is refused, and nothing else happens', async () => {
    members[1].transport.onAskedForClients = () => {
      throw new Error('unreadable');
    };
    await vi.waitFor(() => expect(ask()).rejects.toThrow('unreadable'), { timeout: 10_000 });
    expect(members[1].defects).toEqual([]);
  });

  it('of another cluster, or for another member, is refused', async () => {
    const [, b] = members;
    b.transport.onAskedForClients = () => question;
    const context = {
      runtime: nodeRuntime,
      limits: defaultLimits,
      tls: () => ({}),
      onDefect: () => undefined,
    };
    const channel = openPeerChannel(context, b.url);
    const from = { clusterId, from: 1n, to: 2n, peerUrls: [], lane: 'bulk' as const };
    const asked = (introduction: typeof from) =>
      channel.unary(peerPaths.clients, question, { metadata: metadataOf(introduction), timeoutMs: 2_000 });
    expect(Buffer.from((await asked(from)).message)).toEqual(question);
    await expect(asked({ ...from, clusterId: 0xbadn })).rejects.toThrow('belongs to cluster');
    await expect(asked({ ...from, to: 3n })).rejects.toThrow('this is member 2');
    await expect(channel.unary(peerPaths.clients, question, { timeoutMs: 2_000 })).rejects.toThrow();
    await channel.close();
  });
});
