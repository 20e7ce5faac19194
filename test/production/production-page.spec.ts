// @slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { useSamples } from '../docs/samples.js';
import { type LockWriter } from './lock-writer.js';
import { canBootMachines } from './machine.js';
import { commandsIn } from './page-commands.js';
import { PageMachines } from './page-machines.js';
import { password } from './team.js';

const commandsOf = commandsIn(await useSamples('production'));

/** Holds one lock while three workers compete for another. Each turn lasts 200 ms, which bounds the load. Any error ends it. */
const load = `
import { setTimeout as delay } from 'node:timers/promises';
import { createClient } from '@conclave/client';
const [holder, ...workers] = [0, 1, 2, 3].map(() => createClient());
const held = await holder.locks.mutex('held').acquire();
let running = true, inside = 0, rounds = 0;
process.stdin.once('data', () => (running = false));
console.log('holding');
await Promise.all(workers.map(async (client) => {
  while (running) await client.locks.mutex('busy').run(async (lock) => {
    if (++inside > 1 || await client.locks.mutex('held').tryAcquire()) throw new Error('two holders');
    await delay(200);
    held.assertHeld();
    lock.assertHeld();
    inside--;
    if (++rounds > 20) console.log('over 20 rounds');
  });
}));
held.assertHeld();
console.log('still held');`;

/** A command that ends at once can end before it has reported itself, and its app then has no usage to list. */
const useStore = `
import { createClient } from '@conclave/client';
const client = createClient();
await client.locks.mutex('usage').run(() => undefined);
await client.close();`;

describe.skipIf(!canBootMachines)('the production page', { timeout: 600_000 }, () => {
  const page = new PageMachines();
  const { machines, workstation, machineOf, run, asRoot, expectSecret } = page;
  let lostRevision: bigint;
  let app: LockWriter;
  let backedUp: string[];

  beforeAll(async () => {
    await page.boot(['a', 'b', 'c', 'd']);
    writeFileSync(join(workstation().home, 'load.mjs'), load);
    writeFileSync(join(workstation().home, 'use-store.mjs'), useStore);
  });
  afterAll(() => page.shutDown());

  /** Each attempt starts a process, so they are a second apart. */
  const retry = (line: string): Promise<string> => vi.waitFor(() => run(line), { interval: 1_000 });

  async function expectAnonymousDenied(message: RegExp): Promise<void> {
    const { code, stderr } = await workstation().run(
      'conclave --endpoints b.example:2379 --cacert conclave-cluster/ca.crt user add intruder:x',
    );
    expect([code, stderr]).toEqual([1, expect.stringMatching(message)]);
  }

  async function expectInstalledList(names: readonly string[]): Promise<void> {
    const list = names.map((name) => `${name}=https://${name}.example:2380`).join();
    for (const name of names) {
      const config = await run(`sudo -u conclave cat /etc/conclave/conclave.yaml # on ${name}.example`);
      expect(parse(config)).toMatchObject({ 'initial-cluster': list });
    }
  }

  /** The revision of a write, which is what a lock acquired now would have as its fencing token. */
  async function write(key: string, name = 'a'): Promise<bigint> {
    return BigInt(/"revision": ?"?(\d+)/.exec(await asRoot(`put ${key} written --output json`, name))![1]!);
  }

  it('creates a cluster in six commands, and never allows anonymous access', async () => {
    const commands = commandsOf('Create the cluster');
    expect(commands.filter((line) => !line.includes('scp '))).toHaveLength(6);
    await run(...commands.slice(0, 3));
    await Promise.all(commands.slice(3, -1).map((line) => run(line)));
    for (const machine of machines.values()) await machine.ready?.();
    await expectAnonymousDenied(/not set up yet/);
    await run(commands.at(-1)!);
    await expectAnonymousDenied(/user name is empty|--user/);
    await expect(run(commands.at(-1)!)).rejects.toThrow('root already exists');
    await expect
      .poll(() => run('sudo find /var/backups/conclave -user conclave # on a.example'))
      .toContain('.db');
  });

  it('leads to a service that reads a secret', async () => {
    await run(...commandsOf('Read a secret').slice(0, -1));
    await expectSecret();
  });

  it('checks the cluster and saves a snapshot, in a terminal that has a connection URL', async () => {
    // A subshell keeps the exported endpoints away from the later tests.
    const connected = (lines: readonly string[]): Promise<string> =>
      run(`(${[...commandsOf('Connect').slice(0, -1), ...lines].join(' && ')})`);
    expect((await connected(commandsOf('Connect').slice(-1))).match(/[abc]\.example:2379/g)).toHaveLength(3);
    expect((await connected(commandsOf('List the members'))).match(/[abc]\.example:2379/g)).toHaveLength(3);
    await run('node use-store.mjs');
    expect(await connected(commandsOf('Storage quota'))).toContain('shop');
    expect(await connected(commandsOf('Save a snapshot'))).toMatch(/^Master keys mk-/m);
  });

  it('renews the certificates and adds a member under load without losing a lock', async () => {
    const clients = workstation().start('. ./variables; exec node load.mjs');
    await clients.says('holding');
    const ports = ['a', 'b', 'c'].flatMap(
      (name) =>
        [
          [name, 'server', 2379],
          [name, 'peer', 2380],
        ] as const,
    );
    const certificates = (): string[] =>
      ports.map(([name, stem]) =>
        readFileSync(join(workstation().home, `conclave-cluster/members/${name}/tls/${stem}.crt`), 'utf8'),
      );
    const before = certificates();
    await run(...commandsOf('Renew certificates'));
    for (const [index, [name, , port]] of ports.entries()) {
      expect(certificates()[index]).not.toBe(before[index]);
      await expect
        .poll(() => run(`openssl s_client -connect ${name}.example:${port} || true`))
        .toContain(certificates()[index]);
    }
    expect(await run('sudo cat /etc/conclave/conclave.yaml # on a.example')).toContain('state: existing');

    const commands = commandsOf('Add a member');
    await run(...commands.slice(0, -1));
    await machines.get('d.example')!.ready!();
    await retry(commands.at(-1)!);
    // A learner rejects writes.
    await run('conclave --endpoints d.example:2379 put key value');
    await run('conclave config keyring status --center https://d.example:2379');
    await clients.says('over 20 rounds');
    clients.write('stop\n');
    await clients.says('still held');
  });

  it('installs the member list after an addition and after a removal', async () => {
    await run(...commandsOf('Install the member list'));
    await expectInstalledList(['a', 'b', 'c', 'd']);
    const [remove, ...rest] = commandsOf('Remove a member');
    // The cluster rejects changes until the promoted member has been connected for a while.
    await retry(remove!);
    await run(...rest, ...commandsOf('Install the member list'));
    await expectInstalledList(['a', 'b', 'c']);
  });

  it('upgrades a member from a separate directory', async () => {
    const commands = commandsOf('Upgrade');
    expect(commands.findIndex((line) => line.includes('systemctl stop'))).toBeGreaterThan(
      commands.findLastIndex((line) => line.includes('npm install')),
    );
    await run(...commands);
    await machines.get('a.example')!.ready!();
    await run('sudo test -x /usr/local/conclave-previous/bin/conclave # on a.example');
    await run('conclave --endpoints a.example:2379 put upgraded yes');
  });

  it("does not install another member's folder", async () => {
    await run('scp -r conclave-cluster/members/b a.example:');
    await expect(run('sudo sh b/install.sh # on a.example')).rejects.toThrow('another member is installed');
  });

  it('does not install over a member that uses conclave.env', async () => {
    await run('sudo install -D /dev/null /etc/conclave/conclave.env');
    await expect(run('sudo sh conclave-cluster/members/a/install.sh')).rejects.toThrow('keep its unit');
  });

  it('authenticates root by its certificate, also without a quorum', async () => {
    const [unset, status] = commandsOf('Emergency access');
    app = await page.startApp('3s');
    backedUp = app.written;
    await run(unset!, status!.replace(/status$/, 'snapshot save restore.db'));
    lostRevision = await write('after-backup');
    for (const name of ['b', 'c']) await machines.get(`${name}.example`)!.killAll();
    expect(await run(status!)).toContain('a.example:2379');
  });

  it('restores onto a machine with an outdated list, a new disk and a new machine', async () => {
    const [sync, copy, ...onMachine] = commandsOf('Restore');
    const start = onMachine.pop()!;
    await run(sync!, copy!);
    // A member that restarted without quorum is not active yet.
    await run('sudo mv /run/active /run/activating # on a.example');
    await expect(run(`${onMachine[0]} # on a.example`)).rejects.toThrow('stop all members');
    const outdated = String.raw`s|^initial-cluster:.*|initial-cluster:\n- a=https://a.example:2380|`;
    const damage = {
      a: [`sudo sed -i '${outdated}' /etc/conclave/conclave.yaml`],
      b: ['sudo rm -r /var/lib/conclave /var/backups/conclave'],
      c: commandsOf('Remove a member').slice(2),
    };
    const each = (lines: (name: keyof typeof damage) => readonly string[]): Promise<string[]> =>
      Promise.all(
        (['a', 'b', 'c'] as const).map((name) =>
          run(...lines(name).map((line) => `${line.replace(/# on .*/, '')} # on ${name}.example`)),
        ),
      );
    await each((name) => ['sudo systemctl stop conclave', ...damage[name]]);
    const early =
      'snapshot restore restore.db --config-file /etc/conclave/conclave.yaml --data-dir /run/early';
    expect(await run(`sudo conclave ${early} 2>&1 # on a.example`)).toMatch(/^warning: .* also had b, c,/m);
    await each((name) =>
      onMachine.map((line) => line.replace(' a/', ` ${name}/`).replace(/\S+\.tgz/, name === 'c' ? '$&' : '')),
    );
    await expectInstalledList(['a', 'b', 'c']);
    await each(() => ['sudo echo "restore-grace: 0s" >> /etc/conclave/conclave.yaml', start]);
    for (const name of ['a', 'b', 'c']) await machines.get(`${name}.example`)!.ready!();
    expect(await write('after-restore', 'c')).toBeGreaterThan(lostRevision);
    expect(await asRoot('get --prefix after- --keys-only')).toMatch(/^after-restore\s*$/);
    await app.expectHigherToken();
    expect(await page.writtenKeys()).toEqual(expect.arrayContaining(backedUp));
    await expectSecret();
  });

  it('recovers from quorum loss without changing the unit or the settings, and grows again', async () => {
    const survivor = machines.get('a.example')!;
    const settings =
      'sudo cat /etc/systemd/system/conclave.service /etc/conclave/conclave.yaml # on a.example';
    const before = await run(settings);
    const replicated = await page.writtenKeys();
    // The others accept a write that the survivor misses.
    await survivor.killAll();
    await vi.waitFor(async () => (lostRevision = await write('after-survivor', 'b')));
    for (const name of ['b', 'c']) await run(`sudo systemctl disable --now conclave # on ${name}.example`);

    const [stop, copy, recover, start, list, ...update] = commandsOf('Recover from quorum loss');
    await run(stop!, copy!);
    const foreground = survivor.start(recover!.replace('sudo -u conclave', 'exec'), 'conclave');
    await foreground.says('ready to serve client requests');
    await foreground.stop('SIGINT');
    await run(start!);
    await survivor.ready!();
    expect(await run(settings)).toBe(before);
    expect((await run(list!)).match(/\w\.example:2380/g)).toEqual(['a.example:2380']);
    expect(await write('alone')).toBeGreaterThan(lostRevision);
    await app.expectHigherToken();
    expect(await page.writtenKeys()).toEqual(expect.arrayContaining(replicated));
    await run(...update);
    await expectInstalledList(['a']);

    const again = [...commandsOf('Remove a member').slice(2), ...commandsOf('Add a member')].map((line) =>
      line.replaceAll(/\bd\b/g, 'b'),
    );
    await run(`export CONCLAVE_USER=root CONCLAVE_PASSWORD=${password}`, ...again.slice(0, -1));
    await machines.get('b.example')!.ready!();
    await retry(again.at(-1)!);
    const keys = await run('conclave --endpoints b.example:2379 get --prefix after- --keys-only');
    expect(keys).toMatch(/^after-restore\s*$/);
    await expectSecret();
  });

  it('leads to the secret without root, also with six commands for the cluster', async () => {
    for (const [name, machine] of machines) {
      await machine.killAll();
      await run(`sudo rm -rf /usr/local/bin/conclave conclave-cluster a b c # on ${name}`);
    }
    await workstation().run(`echo export CONCLAVE_PASSWORD=${password} > variables`);
    const commands = commandsOf('Without root');
    expect(commands.filter((line) => !line.includes('rsync '))).toHaveLength(6);
    expect(commands.join()).not.toContain('sudo');
    await run(...commands.slice(0, 3));
    for (const line of commands.slice(3, -1)) machineOf(line).start(`exec ${line}`);
    const { code, stderr } = await machineOf(commands.at(-1)!).run(commands.at(-1)!, 'nobody', password);
    expect(code, stderr).toBe(0);
    await run(...commandsOf('Read a secret').slice(0, -1));
    await expectSecret();
  });
});
