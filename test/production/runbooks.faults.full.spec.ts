import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type LockWriter } from './lock-writer.js';
import { canBootMachines } from './machine.js';
import { commandsOf, PageMachines } from './page-machines.js';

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
    await run(...commandsOf('Start with one machine'), ...commandsOf('Read a secret').slice(0, -1));
    await machines.get('a.example')!.ready!();
    app = await page.startApp('30s');
    for (const name of ['b', 'c'])
      await changeMembers(commandsOf('Add a member').map((line) => line.replaceAll(/\bd\b/g, name)));
    await run(...commandsOf('Install the member list'));
    await expectNothingLost('c');
  });

  it('replaces a disk', async () => {
    const [stop, ...rest] = commandsOf('Replace a disk');
    await run(stop!, 'sudo rm -r /var/lib/conclave # on c.example');
    await changeMembers(rest);
    await expectNothingLost('c');
  });

  it("keeps the application's lock without the only member in its URL", async () => {
    expect(await run('echo "$CONCLAVE_URL"')).toMatch(/^conclaves:\/\/a\.example:2379\?/);
    // The application reads the member list every 24 to 36 s, and writes at most ten times a second.
    await expect.poll(() => app.written.length, patience).toBeGreaterThan(app.written.length + 360);
    await run('sudo systemctl stop conclave # on a.example');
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
    await run(commandsOf('Read a secret').at(-2)!);
    await app.stop();
    app = await page.startApp('30s');
    await run(...commandsOf('Renew certificates'));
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
    await expect(run(...commandsOf('Renew certificates'))).rejects.toThrow('lacks the CA');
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

describe.skipIf(!canBootMachines)('the tutorial', { timeout: 600_000 }, () => {
  const page = new PageMachines();
  beforeAll(() => page.boot(['a', 'b', 'c']));
  afterAll(() => page.shutDown());

  it('creates a cluster on three machines', async () => {
    await page.run('echo {} > package.json; mkdir vendor; mv *.tgz vendor; npm install ./vendor/*.tgz');
    const commands = commandsOf('Use three machines', 'docs/tutorial/deploy.md');
    await page.run(...commands.slice(0, -2));
    for (const machine of page.machines.values()) await machine.ready?.();
    await page.run(...commands.slice(-2), 'PATH="$PWD/node_modules/.bin:$PATH"');
    await page.run(...commandsOf('Read a secret').slice(1, -1));
    await page.expectSecret();
  });
});
