import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { configClass, type ConfigRef, createClient } from '@conclave/client';
import { devStoreKey } from '@conclave/config-model';
import { filter, firstValueFrom } from 'rxjs';
import { afterEach, describe, expect, it } from 'vitest';
import { conclaveProgram } from '../../members/member-process.js';

interface Billing {
  readonly retryMax: number;
}
const Billing = configClass<Billing>({
  name: 'Billing',
  namespace: 'billing',
  properties: { retryMax: { path: 'retry.max', default: 0 } },
  validate: (values) =>
    Number(values['retryMax']) > 10
      ? { violations: ['retry.max: at most 10'] }
      : { value: values as unknown as Billing },
});

/** Runs `conclave dev` in its own process. */
class Dev {
  text = '';
  private heard: () => void = () => undefined;

  private constructor(readonly child: ChildProcess) {
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.text += chunk.toString();
        this.heard();
      });
    }
    child.on('exit', () => this.heard());
  }

  static run(...words: string[]): Dev {
    const child = spawn(process.execPath, [conclaveProgram, 'dev', ...words]);
    return new Dev(child);
  }

  /** Resolves with the match when the output matches. */
  async says(pattern: RegExp): Promise<RegExpExecArray> {
    for (;;) {
      const match = pattern.exec(this.text);
      if (match !== null) return match;
      if (this.child.exitCode !== null) throw new Error(`it ended and said: ${this.text}`);
      await new Promise<void>((resolve) => (this.heard = resolve));
    }
  }

  async end(signal: NodeJS.Signals = 'SIGINT'): Promise<number | null> {
    if (this.child.exitCode === null) {
      this.child.kill(signal);
      await once(this.child, 'exit');
    }
    return this.child.exitCode;
  }
}

const value = (ref: ConfigRef<Billing>, wanted: number): Promise<number> =>
  firstValueFrom(ref.select(({ retryMax }) => retryMax).pipe(filter((current) => current === wanted)));

describe('conclave dev', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-dev-'));
  const running: Dev[] = [];
  const run = (...words: string[]): Dev => {
    const dev = Dev.run(...words);
    running.push(dev);
    return dev;
  };
  afterEach(async () => {
    await Promise.all(running.splice(0).map((dev) => dev.end('SIGKILL')));
    rmSync(folder, { recursive: true, force: true });
  });

  it('serves a folder, publishes each save, survives mistakes and ends with Ctrl-C', async () => {
    mkdirSync(join(folder, 'shop'), { recursive: true });
    const file = join(folder, 'shop/billing.yaml');
    writeFileSync(file, 'retry:\n  max: 3\n');
    const dev = run(folder, '--port', '0');
    const [, endpoint = ''] = await dev.says(/member +(http:\S+) +\(data in memory only\)/);
    await dev.says(/published +dev\/shop\/billing +release 1 .*: 1 key\n/);
    await dev.says(/ready/);
    const client = createClient({ endpoints: [endpoint], config: { app: 'shop', env: 'dev', cache: false } });
    const ref = await client.config.ref(Billing);
    expect(ref.value.retryMax).toBe(3);
    expect(await client.kv.get(devStoreKey)).not.toBeNull();

    writeFileSync(file, 'retry:\n  max: 4\n');
    await dev.says(/release 2 .*: changed retry\.max\n/);
    expect(await value(ref, 4)).toBe(4);

    writeFileSync(file, 'retry: {max: 5\n');
    await dev.says(/invalid .*billing\.yaml:\d+:\d+: .*\(release 2 stays current\)\n/);
    expect(ref.value.retryMax).toBe(4);

    // Editors save like this: a new file is renamed to the old name.
    writeFileSync(`${file}.tmp`, 'retry:\n  max: 6\n');
    renameSync(`${file}.tmp`, file);
    await dev.says(/release 3 .*: changed retry\.max\n/);
    expect(await value(ref, 6)).toBe(6);

    writeFileSync(file, 'retry:\n  max: 11\n');
    await dev.says(
      /rejected +dev\/shop\/billing +by \S+ +release 4: Billing: retry\.max: at most 10; it keeps its previous values\n/,
    );
    expect(ref.value.retryMax).toBe(6);
    writeFileSync(file, 'retry:\n  max: 7\n');
    await dev.says(/applied +dev\/shop\/billing +by \S+ +release 5\n/);

    const center = new CenterClient({ url: endpoint, author: { kind: 'person', name: 'Ann' } });
    await center.editDraft({ env: 'dev', app: 'shop', namespace: 'billing' }, { set: { 'retry.max': 8 } });
    await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] });
    await dev.says(/written +dev\/shop\/billing +release 6 of Ann +\(shop\/billing\.yaml\)\n/);
    expect(readFileSync(file, 'utf8')).toBe('retry:\n  max: 8\n');

    rmSync(file);
    await dev.says(/withdrawn +dev\/shop\/billing/);
    await client.close();
    expect(await dev.end()).toBe(0);
    expect(dev.text).toMatch(/ended\n$/);
  });

  it('makes a folder that is not there, with a document that an application can read', async () => {
    const fresh = join(folder, 'fresh/config');
    const dev = run(fresh, '--port', '0');
    await dev.says(/ready/);
    expect(dev.text).toMatch(
      /new +\S+\/fresh\/config\/shop\/billing\.yaml[\s\S]*published +dev\/shop\/billing +release 1/,
    );
    expect(await dev.end('SIGTERM')).toBe(0);
  });

  it('tells all mistakes of its command line, and a port that is taken', async () => {
    const wrong = run(process.execPath, '--port', 'x', '--env', 'Dev');
    await once(wrong.child, 'close');
    expect(wrong.child.exitCode).toBe(2);
    expect(wrong.text).toMatch(
      /is not a folder: name one[\s\S]*--port x: expected a number[\s\S]*--env: 'Dev' is not a name/,
    );
    mkdirSync(folder, { recursive: true });
    const taken = createServer();
    await once(taken.listen(0, '127.0.0.1'), 'listening');
    const { port } = taken.address() as AddressInfo;
    const late = run(folder, '--port', String(port));
    await once(late.child, 'close');
    taken.close();
    expect(late.child.exitCode).toBe(1);
    expect(late.text).toBe(
      `port ${port} of 127.0.0.1 is in use, maybe by another member: choose another with --port, or --port 0 for any free one\n`,
    );
  });
});
