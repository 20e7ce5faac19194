import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import Redlock from 'redlock';
import { freePorts } from '../../members/member-process.js';
import { type Acquire } from './lock-loads.js';

const host = '127.0.0.1';
const ttlMs = 15_000;
/** Waiters retry without limit after 0 to 10 ms. The default of 100 to 300 ms would leave the lock idle. */
const retries = { retryCount: -1, retryDelay: 5, retryJitter: 5 };

/** Independent Redis servers. Redlock uses three. */
export class RedisServers {
  private readonly folder = mkdtempSync(join(tmpdir(), 'bench-redis-'));
  private readonly children: ChildProcess[] = [];
  private readonly connections: Redis[] = [];
  private ports: readonly number[] = [];

  get firstAddress(): string {
    return `${host}:${this.ports[0]}`;
  }

  /** @param isDurable True syncs every write before its response. False persists nothing. */
  async start(isDurable: boolean, count = 3): Promise<void> {
    this.ports = await freePorts(count);
    const persistence = isDurable
      ? ['--appendonly', 'yes', '--appendfsync', 'always']
      : ['--appendonly', 'no'];
    for (const port of this.ports) {
      const directory = mkdtempSync(join(this.folder, 'data-'));
      await this.spawn([
        '--bind',
        host,
        '--port',
        String(port),
        '--dir',
        directory,
        '--save',
        '',
        ...persistence,
      ]);
    }
  }

  /** A Redlock client with its own connection to each server. */
  client(): Acquire {
    const servers = this.ports.map((port) => new Redis({ host, port }));
    this.connections.push(...servers);
    const redlock = new Redlock(servers, retries);
    return async (name) => {
      const lock = await redlock.lock(name, ttlMs);
      return () => lock.unlock();
    };
  }

  async remove(): Promise<void> {
    for (const connection of this.connections) connection.disconnect();
    for (const child of this.children) if (child.kill('SIGKILL')) await once(child, 'exit');
    rmSync(this.folder, { recursive: true, force: true });
  }

  private spawn(flags: readonly string[]): Promise<void> {
    const child = spawn('redis-server', flags, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.children.push(child);
    let output = '';
    return new Promise((resolve, reject) => {
      child.stdout.on('data', (chunk) => {
        output += String(chunk);
        if (output.includes('Ready to accept connections')) resolve();
      });
      child.once('error', reject);
      child.once('exit', (code) => reject(new Error(`redis-server exited with ${code}:\n${output}`)));
    });
  }
}
