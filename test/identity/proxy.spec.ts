import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { TunnelProxy } from '../../apps/center/src/testing/tunnel-proxy.js';
import { WebhookReceiver } from '../../apps/center/src/testing/webhook-receiver.js';
import { type KeyPair, TestAuthority } from '../e2e/grpc-interop/certificates.js';
import { hasProgram } from '../members/member-process.js';
import { SignInStage } from './sign-in-stage.js';

const deliveries = 20;

/** Resolves with a port that terminates TLS in front of a local server. */
async function withTls(pair: KeyPair, url: string): Promise<number> {
  const server = createServer(pair, (socket) => {
    pipeline(socket, connect(Number(new URL(url).port), '127.0.0.1'), socket, () => undefined);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

for (const [kind, flag] of [
  ['conclave', '--center-proxy'],
  ['etcd', '--proxy'],
] as const)
  it.skipIf(kind === 'etcd' && !hasProgram('etcd'))(
    `signs in and sends webhooks through ${flag} on ${kind}`,
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'conclave-proxy-'));
      const [proxy, receiver] = await Promise.all([TunnelProxy.start(), WebhookReceiver.start()]);
      onTestFinished(() => {
        vi.unstubAllEnvs();
        for (const server of [proxy, receiver]) server.close();
        rmSync(folder, { recursive: true });
      });
      // Each certificate has only one of the two names.
      const ca = new TestAuthority(folder);
      const proxyPort = await withTls(ca.issue('proxy', { names: 'IP:127.0.0.1' }), proxy.url);
      const port = await withTls(ca.issue('receiver', { names: 'DNS:localhost' }), receiver.url);
      vi.stubEnv('NODE_EXTRA_CA_CERTS', ca.certificatePath);
      const stage = new SignInStage();
      await stage.start(kind, [`${flag}=https://ann:secret@127.0.0.1:${proxyPort}`]);
      onTestFinished(() => stage.end());

      const { webhooks } = stage.root;
      await webhooks.create({ name: 'named', url: `https://localhost:${port}/` });
      await webhooks.create({ name: 'wrong', url: `https://127.0.0.1:${port}/` });
      // The receiver's part of the handshake races with the start of each request.
      for (let sent = 0; sent < deliveries; sent++)
        expect(await webhooks.test('named')).toMatchObject({ delivered: true });
      expect(proxy.requests.at(-1)).toEqual({
        target: `localhost:${port}`,
        authorization: `Basic ${btoa('ann:secret')}`,
      });
      expect(await webhooks.test('wrong')).toMatchObject({ error: 'ERR_TLS_CERT_ALTNAME_INVALID' });
      expect((await (await stage.signIn('ann')).session()).user).toBe('person:ann');

      proxy.status = 403;
      expect(await webhooks.test('named')).toMatchObject({ delivered: false, error: 'proxy-http-403' });
      await expect(stage.signIn('ann')).rejects.toThrow(/proxy-http-403.*proxy setting/);
      expect(receiver.messages).toHaveLength(deliveries);
    },
  );
