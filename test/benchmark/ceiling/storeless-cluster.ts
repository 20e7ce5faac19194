import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { type Call } from '../secured-user.js';
import { type StorelessPorts } from './storeless-server.js';

/** One or three storeless servers. All requests go to one of them, without TLS or authentication. */
export class StorelessCluster {
  readonly name = 'ceiling';
  readonly tls = false;
  readonly token = undefined;
  private readonly channel: GrpcChannel;

  private constructor(
    private readonly folder: string,
    private readonly servers: readonly ChildProcess[],
    private readonly port: number,
  ) {
    this.channel = new GrpcChannel({ target: { host: '127.0.0.1', port } });
  }

  static async start(members: 1 | 3, role: 'leader' | 'follower' = 'leader'): Promise<StorelessCluster> {
    const folder = mkdtempSync(join(tmpdir(), 'bench-ceiling-'));
    const servers: ChildProcess[] = [];
    const ports: StorelessPorts[] = [];
    try {
      while (servers.length < members) {
        const args = [
          join(folder, `log-${servers.length}`),
          ...ports.slice(0, 1).map(({ peer }) => `${peer}`),
        ];
        const server = fork(new URL('./storeless-server.js', import.meta.url), args);
        servers.push(server);
        const signal = AbortSignal.timeout(30_000);
        ports.push(...((await once(server, 'message', { signal })).slice(0, 1) as StorelessPorts[]));
      }
    } catch (error) {
      removeServers(folder, servers);
      throw error;
    }
    const at = role === 'leader' ? 0 : members - 1;
    return new StorelessCluster(folder, [...servers.splice(at, 1), ...servers], ports[at].client);
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** The server that receives the requests comes first. */
  get pids(): number[] {
    return this.servers.map(({ pid }) => pid!);
  }

  readonly call: Call = async (path, message) => (await this.channel.unary(path, message)).message;

  async header(): Promise<pb.ResponseHeader> {
    const status = await this.call('/etcdserverpb.Maintenance/Status', new Uint8Array());
    return pb.StatusResponse.decode(status).header!;
  }

  async remove(): Promise<void> {
    await this.channel.close();
    removeServers(this.folder, this.servers);
  }
}

function removeServers(folder: string, servers: readonly ChildProcess[]): void {
  for (const server of servers) server.kill();
  rmSync(folder, { recursive: true, force: true });
}
