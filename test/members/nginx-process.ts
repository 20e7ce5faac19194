import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from './free-ports.js';

export interface NginxOptions {
  /** The members behind the proxy, as `127.0.0.1:port`. Each stream goes to the next one. */
  readonly members: readonly string[];
  /** Further directives for the server, such as `keepalive_requests 10;`. */
  readonly directives?: string;
  /** Sends later requests, also those of other clients, over an earlier connection to a member. */
  readonly reusesConnections?: boolean;
  /** The port; default: any free one. */
  readonly port?: number;
}

/**
 * nginx as a gRPC proxy in front of members. It has its defaults: 128 streams and 1,000 requests per
 * connection, and 60 s without data.
 */
export class NginxProcess {
  private child: ChildProcess | undefined;
  private text = '';

  private constructor(
    readonly port: number,
    private readonly folder: string,
  ) {}

  /** Resolves when it listens. */
  static async start(options: NginxOptions): Promise<NginxProcess> {
    const [port = 0] = options.port === undefined ? await freePorts(1) : [options.port];
    return NginxProcess.startWith(port, grpcProxy(port, options));
  }

  /** Runs any configuration that listens on this port. @param http the contents of the `http` block. */
  static async startWith(port: number, http: string): Promise<NginxProcess> {
    const folder = mkdtempSync(join(tmpdir(), 'nginx-'));
    const nginx = new NginxProcess(port, folder);
    writeFileSync(join(folder, 'nginx.conf'), configuration(folder, http));
    await nginx.run();
    return nginx;
  }

  /** `127.0.0.1:port` */
  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get pid(): number {
    return this.child?.pid ?? 0;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const { child } = this;
    if (child !== undefined && child.exitCode === null && child.signalCode === null) {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill(signal);
      await ended;
    }
    rmSync(this.folder, { recursive: true, force: true });
  }

  private async run(): Promise<void> {
    const child = spawn('nginx', ['-p', this.folder, '-c', join(this.folder, 'nginx.conf')], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.child = child;
    await new Promise<void>((resolve, reject) => {
      child.stderr.on('data', (chunk) => {
        this.text = (this.text + String(chunk)).slice(-20_000);
        // nginx logs these lines just before it serves, at the level `notice`.
        if (this.text.includes('start worker process') || this.text.includes('getrlimit')) resolve();
      });
      child.once('error', reject);
      child.once('exit', (code) => reject(new Error(`nginx ended with ${code}:\n${this.text}`)));
    });
  }
}

function grpcProxy(port: number, { members, directives = '', reusesConnections }: NginxOptions): string {
  const servers = members.map((member) => `server ${member};`).join(' ');
  return `
  upstream members { ${servers} ${reusesConnections === true ? 'keepalive 64;' : ''} }
  server {
    listen 127.0.0.1:${port} http2;
    client_max_body_size 0;
    ${directives}
    location / { grpc_pass grpc://members; }
  }`;
}

function configuration(folder: string, http: string): string {
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((name) => `${name}_temp_path ${folder}/${name};`)
    .join(' ');
  return `
daemon off;
master_process off;
pid ${folder}/nginx.pid;
error_log stderr notice;
events { worker_connections 8192; }
http {
  access_log off;
  ${folders}
  ${http}
}
`;
}
