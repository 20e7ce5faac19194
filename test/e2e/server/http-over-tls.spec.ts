import { connect } from 'node:http2';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { TunnelProxy } from '../../../apps/center/src/testing/tunnel-proxy.js';
import { freePorts, hasProgram, MemberProcess, conclaveProgram } from '../../members/member-process.js';
import { TestAuthority } from '../grpc-interop/certificates.js';
import { temporaryFolder } from '../grpc-interop/command.js';
import { type CommandResult, runCommand } from './command.js';
import { RunningCommand } from './running-command.js';

const folder = temporaryFolder();
let authority: TestAuthority;
let member: MemberProcess;
let pair: { readonly cert: string; readonly key: string };
let metricsUrl: string;

beforeAll(async () => {
  authority = new TestAuthority(folder.path);
  const { cert, key } = authority.issue('server');
  pair = { cert: join(folder.path, 'member.pem'), key: join(folder.path, 'member.key') };
  writeFileSync(pair.cert, cert);
  writeFileSync(pair.key, key);
  const [metricsPort] = await freePorts(1);
  member = await MemberProcess.create('conclave', {
    clientScheme: 'https',
    flags: [
      `--cert-file=${pair.cert}`,
      `--key-file=${pair.key}`,
      `--listen-metrics-urls=https://127.0.0.1:${metricsPort}`,
    ],
  });
  metricsUrl = `https://127.0.0.1:${metricsPort}`;
  await member.start();
});

afterAll(async () => {
  await member.remove();
  folder.remove();
});

function curl(...args: readonly string[]): Promise<CommandResult> {
  return runCommand('curl', [
    '-sS',
    '--cacert',
    authority.certificatePath,
    '-w',
    ' %{http_version}',
    ...args,
  ]);
}

function etcdctl(url: string, ...args: readonly string[]): Promise<CommandResult> {
  const flags = [`--endpoints=${url}`, `--cacert=${authority.certificatePath}`];
  return runCommand('etcdctl', [...flags, ...args], { environment: { ETCDCTL_API: '3' } });
}

describe('clients that offer HTTP/2 and HTTP/1.1 alike', () => {
  it.skipIf(!hasProgram('curl'))('curl gets HTTP/2, for the JSON API and for probes', async () => {
    const put = await curl(`${member.url}/v3/kv/put`, '-d', '{"key":"Zm9v","value":"YmFy"}');
    expect(put.stdout.toString()).toMatch(/^{"header":.*} 2$/);
    const range = await curl(`${member.url}/v3/kv/range`, '-d', '{"key":"Zm9v"}');
    expect(range.stdout.toString()).toContain('"value":"YmFy"');
    expect((await curl(`${member.url}/livez`)).stdout.toString()).toBe('ok\n 2');
    expect((await curl('-I', `${member.url}/livez`)).stdout.toString()).toMatch(/^HTTP\/2 200/);
    expect((await curl('--http1.1', `${member.url}/livez`)).stdout.toString()).toBe('ok\n 1.1');
    expect((await curl(`${metricsUrl}/livez`)).stdout.toString()).toBe('ok\n 2');
    expect((await curl(`${metricsUrl}/v3/kv/range`, '-d', '{}')).stdout.toString()).toContain('Not Found');
  });

  it('the health check of containers finds the member by its flags, and uses no proxy', async () => {
    const command = [conclaveProgram, 'healthcheck', String(member.pid)];
    const proxy = await TunnelProxy.start();
    onTestFinished(() => proxy.close());
    const environment = { NODE_USE_ENV_PROXY: '1', https_proxy: proxy.url, no_proxy: '', NO_PROXY: '' };
    expect(await runCommand(process.execPath, command, { environment })).toMatchObject({
      code: 0,
      stderr: '',
    });
    expect(proxy.requests).toEqual([]);
  });

  it.skipIf(!hasProgram('curl'))(
    'curl is told what is wrong with a request before it has sent all of it',
    async () => {
      const file = join(folder.path, 'large');
      writeFileSync(file, Buffer.alloc(12_000_000, 'a'));
      const { stdout } = await curl(`${member.url}/v3/kv/put`, '--data-binary', `@${file}`);
      expect(stdout.toString()).toMatch(/must start with .* 2$/);
    },
  );

  it('node:http2 sends and gets what is larger than any window', async () => {
    const session = connect(member.url, { ca: authority.certificate });
    const post = async (path: string, body: string): Promise<string> => {
      const request = session.request({ ':method': 'POST', ':path': path });
      request.end(body);
      let text = '';
      for await (const chunk of request.setEncoding('utf8')) text += String(chunk);
      return text;
    };
    const value = Buffer.alloc(1_000_000, 7).toString('base64');
    await post('/v3/kv/put', JSON.stringify({ key: 'YQ==', value }));
    const answers = await Promise.all([1, 2, 3].map(() => post('/v3/kv/range', '{"key":"YQ=="}')));
    for (const answer of answers) expect(answer).toContain(value);
    session.close();
  });
});

/** Starts Caddy in front of the member. It makes its certificates itself, and contacts no other server. */
async function startCaddy(port: number): Promise<RunningCommand> {
  const config = join(folder.path, 'Caddyfile');
  writeFileSync(
    config,
    `{
      admin off
      auto_https off
      servers {
        protocols h1 h2
      }
    }
    https://127.0.0.1:${port} {
      bind 127.0.0.1
      tls ${pair.cert} ${pair.key}
      reverse_proxy ${member.url} {
        transport http {
          tls_trusted_ca_certs ${authority.certificatePath}
        }
      }
    }`,
  );
  const home = { HOME: folder.path, XDG_DATA_HOME: folder.path, XDG_CONFIG_HOME: folder.path };
  const caddy = new RunningCommand('caddy', ['run', '--config', config, '--adapter', 'caddyfile'], home);
  await caddy.says('serving initial configuration');
  return caddy;
}

describe.skipIf(!hasProgram('caddy') || !hasProgram('etcdctl'))('behind Caddy', () => {
  it('gRPC, streams and the JSON API work', async () => {
    const [port] = await freePorts(1);
    const caddy = await startCaddy(port!);
    const url = `https://127.0.0.1:${port}`;
    try {
      const put = await etcdctl(url, 'put', 'proxied', 'yes');
      expect(put).toMatchObject({ code: 0, stderr: '' });
      expect((await etcdctl(url, 'get', 'proxied')).stdout.toString()).toBe('proxied\nyes\n');
      const watch = new RunningCommand('etcdctl', [
        `--endpoints=${url}`,
        `--cacert=${authority.certificatePath}`,
        ...['watch', 'proxied', '--rev=1'],
      ]);
      expect(await watch.lines(3)).toEqual(['PUT', 'proxied', 'yes']);
      await watch.stop();
      expect((await curl(`${url}/v3/kv/range`, '-d', '{"key":"cHJveGllZA=="}')).stdout.toString()).toContain(
        '"value":"eWVz"',
      );
    } finally {
      await caddy.stop('SIGTERM');
    }
  });
});
