import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasProgram, type MemberKind, MemberProcess } from '../members/member-process.js';
import { type KeyPair, TestAuthority } from '../e2e/grpc-interop/certificates.js';
import { installPair, startMember } from './tls-member.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-json-certificates-'));
let authority: TestAuthority;
beforeAll(() => void (authority = new TestAuthority(folder)));
afterAll(() => rmSync(folder, { recursive: true }));

/** etcd itself is asked in full runs. */
const isFull = process.env['CONCLAVE_FULL'] === '1';
const kinds: readonly MemberKind[] = isFull && hasProgram('etcd') ? ['conclave', 'etcd'] : ['conclave'];
const range = '{"key":"Zm9v"}';

describe.each(kinds)('the JSON API of %s', (kind) => {
  let url: string;
  let root: KeyPair;
  let end: (() => Promise<void>) | undefined;

  beforeAll(async () => {
    const [certFile, keyFile] = installPair(folder, kind, authority.issue('member'));
    root = authority.issue('root');
    const trustedCaFile = authority.certificatePath;
    if (kind === 'etcd') {
      const flags = [
        `--cert-file=${certFile}`,
        `--key-file=${keyFile}`,
        `--trusted-ca-file=${trustedCaFile}`,
      ];
      const options = { clientScheme: 'https', flags: [...flags, '--client-cert-auth'] } as const;
      const member = await MemberProcess.create(kind, options);
      end = () => member.remove();
      await member.start();
      url = member.url;
    } else {
      const member = await startMember({ certFile, keyFile, trustedCaFile, bcryptCost: '4' });
      end = () => member.stop();
      await member.ready;
      url = member.clientUrls[0]!;
    }
    await ask('auth/user/add', '{"name":"root","password":"r"}');
    await ask('auth/user/grant', '{"user":"root","role":"root"}');
    expect((await ask('kv/range', range)).status).toBe(200);
    expect((await ask('auth/enable', '{}')).status).toBe(200);
  });
  afterAll(() => end?.());

  /** Sends a request with the certificate of `root`. Of a stream, the first line is the answer. */
  function ask(path: string, body: string, token = ''): Promise<{ status: number; text: string }> {
    const headers = token === '' ? {} : { authorization: token };
    const options = { method: 'POST', headers, ca: authority.certificate, ...root, agent: false } as const;
    return new Promise((resolve, reject) => {
      const sent = request(`${url}/v3/${path}`, options, (response) => {
        let text = '';
        const answered = (): void => {
          resolve({ status: response.statusCode ?? 0, text });
          sent.destroy();
        };
        response.setEncoding('utf8').on('data', (chunk: string) => {
          text += chunk;
          if (text.endsWith('\n')) answered();
        });
        response.on('end', answered);
      });
      sent.on('error', reject);
      sent.end(body);
    });
  }

  it('takes no certificate for a login, and says so', async () => {
    const refused = await ask('kv/range', range);
    expect(refused.status).toBe(400);
    expect(refused.text).toMatch(/common ?name/i);
    if (kind === 'conclave') {
      expect(refused.text).toContain('POST /v3/auth/authenticate');
      expect((await ask('watch', `{"create_request":${range}}`)).text).toContain(
        'POST /v3/auth/authenticate',
      );
    }
  });

  // etcd refuses the login as well, so nobody with such a certificate can use its JSON API.
  it.skipIf(kind === 'etcd')('takes the token that the message names', async () => {
    const login = await ask('auth/authenticate', '{"name":"root","password":"r"}');
    const { token } = JSON.parse(login.text) as { token: string };
    expect((await ask('kv/range', range, token)).status).toBe(200);
  });
});
