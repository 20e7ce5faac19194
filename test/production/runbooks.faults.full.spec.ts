import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { useSamples } from '../docs/samples.js';
import { type LockWriter } from './lock-writer.js';
import { canBootMachines } from './machine.js';
import { borrowedCommands, commandsIn } from './page-commands.js';
import { PageMachines } from './page-machines.js';

const commandsOf = commandsIn(await useSamples('production-runbooks'));
const patience = { timeout: 120_000, interval: 500 };

describe.skipIf(!canBootMachines)('the runbooks that lose nothing', { timeout: 600_000 }, () => {
  const page = new PageMachines();
  const { machines, run, asRoot, expectSecret } = page;
  let app: LockWriter;
  beforeAll(() => page.boot(['a', 'b', 'c']));
  afterAll(() => page.shutDown());

  /** The cluster rejects a change of members until the previous one has settled. */
  async function changeMembers(lines: readonly string[]): Promise<void> {
    for (const line of lines)
      await (line.includes(' member ') ? vi.waitFor(() => run(line), patience) : run(line));
  }

  async function expectNothingLost(member: string): Promise<void> {
    await app.expectProgress();
    const { written, tokens } = app;
    expect(await page.writtenKeys(member)).toEqual(expect.arrayContaining(written));
    expect(tokens).toHaveLength(1);
  }

  /** Waits until every member accepts, or rejects, a root certificate. */
  async function expectAccepted(root: string, isAccepted: boolean): Promise<void> {
    for (const name of ['a', 'b', 'c']) {
      const flags = `--endpoints ${name}.example:2379 --cert ${root}/root.crt --key ${root}/root.key`;
      const accepts = (): Promise<boolean> =>
        run(`env -u CONCLAVE_USER -u CONCLAVE_PASSWORD conclave ${flags} get key`).then(
          () => true,
          () => false,
        );
      await expect.poll(accepts, patience).toBe(isAccepted);
    }
  }

  it('starts with one machine, and grows to three', async () => {
    await run(...commandsOf('Start with one machine'), ...borrowedCommands('Read a secret').slice(0, -1));
    await machines.get('a.example')!.ready!();
    app = await page.startApp('30s');
    for (const name of ['b', 'c'])
      await changeMembers(borrowedCommands('Add a member').map((line) => line.replaceAll(/\bd\b/g, name)));
    await run(...borrowedCommands('Install the member list'));
    await expectNothingLost('c');
  });

  it('replaces a disk', async () => {
    const [stop, ...rest] = commandsOf('Replace a member');
    await run(stop!, 'sudo rm -r /var/lib/conclave # on c.example');
    await changeMembers(rest);
    await expectNothingLost('c');
  });

  it('replaces a member on its old disk, and keeps the old data', async () => {
    await changeMembers(commandsOf('Replace a member'));
    await expectNothingLost('c');
    await run('sudo test -d /var/backups/conclave/old-data/member # on c.example');
  });

  it("keeps the application's lock without the only member in its URL", async () => {
    expect(await run('echo "$CONCLAVE_URL"')).toMatch(/^conclaves:\/\/a\.example:2379\?/);
    // The application reads the member list every 24 to 36 s, and writes at most ten times a second.
    await expect.poll(() => app.written.length, patience).toBeGreaterThan(app.written.length + 360);
    const [stop, health] = commandsOf('Rehearse a failover');
    await run(stop!);
    const connect = borrowedCommands('Connect').slice(0, -1).join('; ');
    const report = await run(`(${connect}; ! ${health} 2>&1)`);
    expect(report.match(/[bc]\.example:2379 +healthy/g)).toHaveLength(2);
    await expectNothingLost('b');
    await app.expectHigherToken();
    await run('sudo systemctl start conclave # on a.example');
    await machines.get('a.example')!.ready!();
  });

  it('rebuilds a lost folder, and replaces the CA', async () => {
    await run('mv conclave-cluster/root old-root', 'rm -r conclave-cluster');
    await run(...commandsOf('Rebuild a lost folder'));
    const commands = commandsOf('Replace the CA');
    const retire = commands.indexOf('conclave init retire-ca');
    await run(...commands.slice(0, retire));
    await run(borrowedCommands('Read a secret').at(-2)!);
    await app.stop();
    app = await page.startApp('30s');
    await run(...borrowedCommands('Renew certificates'));
    await expectAccepted('conclave-cluster/root', true);
    await expectAccepted('old-root', true);
    await run(...commands.slice(retire));
    await expectAccepted('old-root', false);
    // Only new connections show that the members trust each other.
    await run('sudo systemctl stop conclave # on b.example', 'sudo systemctl start conclave # on b.example');
    await machines.get('b.example')!.ready!();
    await expectNothingLost('b');
    await app.expectHigherToken();
    await expectSecret();
    expect(await asRoot('member list')).toContain('c.example');
  });

  it('installs no certificate from a CA that the machine does not trust yet', async () => {
    await run('conclave init replace-ca');
    await expect(run(...borrowedCommands('Renew certificates'))).rejects.toThrow('lacks the CA');
  });

  it('sets up no member without its storage engine', async () => {
    await run(
      'sudo rm /usr/local/node_modules # on c.example',
      'sudo systemctl stop conclave # on c.example',
    );
    await run('sudo rm -r /etc/conclave /etc/systemd/system/conclave.service # on c.example');
    await expect(run('sudo sh c/install.sh # on c.example')).rejects.toThrow(
      /lmdb-linux-\w+ is not installed[^]*cannot load its storage engine/,
    );
    await run('sudo test ! -e /etc/conclave # on c.example');
  });
});
