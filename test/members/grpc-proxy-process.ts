import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../production/until.js';
import { freePorts } from './member-process.js';

/**
 * Runs `etcd grpc-proxy` in front of a member. The proxy shares watches, gives them its own ids, and has the
 * cluster id 0 in its own answers.
 */
export class GrpcProxyProcess {
  private constructor(
    private readonly child: ChildProcess,
    private readonly port: number,
    private readonly folder: string,
  ) {}

  /** Resolves when the proxy accepts connections. @param member `127.0.0.1:port` */
  static async start(member: string): Promise<GrpcProxyProcess> {
    const [port = 0] = await freePorts(1);
    const folder = mkdtempSync(join(tmpdir(), 'grpc-proxy-'));
    const flags = [
      `--endpoints=${member}`,
      `--listen-addr=127.0.0.1:${port}`,
      // etcd 3.5 connects to this address, which is a fixed port by default.
      `--advertise-client-url=127.0.0.1:${port}`,
      `--data-dir=${folder}`,
    ];
    const child = spawn('etcd', ['grpc-proxy', 'start', ...flags], { stdio: 'ignore' });
    const proxy = new GrpcProxyProcess(child, port, folder);
    await until('the gRPC proxy', () => child.exitCode !== null || proxy.isListening());
    return proxy;
  }

  /** `127.0.0.1:port` */
  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  async stop(): Promise<void> {
    const ended = new Promise((resolve) => this.child.once('exit', resolve));
    if (this.child.kill('SIGKILL')) await ended;
    rmSync(this.folder, { recursive: true, force: true });
  }

  private isListening(): Promise<boolean> {
    return new Promise((resolve) => {
      const socket = connect(this.port, '127.0.0.1');
      socket.once('connect', () => resolve(true));
      socket.once('error', () => resolve(false));
      socket.once('connect', () => socket.destroy());
    });
  }
}
