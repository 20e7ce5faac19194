import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { copyPackages, Sandbox, unpack } from '../e2e/packages/sandbox.js';
import { repositoryRoot } from '../members/member-process.js';
import { Namespace } from '../robustness/cluster/namespace.js';
import { keyPrefix, LockWriter, lockWriterSource } from './lock-writer.js';
import { Machine } from './machine.js';
import { borrowedCommands } from './page-commands.js';
import { password } from './team.js';

const tools = {
  // Unpacking the server takes seconds, so install.sh runs npm on one machine, and the others copy the result.
  npm: `PATH=\${PATH#*:}
    case $* in 'install --global --prefix /usr/local --'* | 'install --global --prefix /usr/local/conclave-next '*) ;;
      *) exec npm "$@" ;; esac
    flock "$0" sh -c 'test -d "$0" || npm "$@" --prefix "$0"' "$0-prefix" "$@"
    cp -a "$0-prefix/." "$4"`,
  scp: `for to; do :; done
    case $to in *:) ;; *) exec cp -r "../$(echo "$2" | tr : /)" "$to" ;; esac
    for file; do case $file in -r | *:) ;; *) cp -r "$file" "../\${to%:}/" ;; esac; done`,
  rsync: 'shift; for to; do :; done; for file; do [ "$file" = "$to" ] || cp -a "$file" "../${to%:}/"; done',
  systemctl: `case $1 in
    enable | start) touch /run/enabled /run/active ;;
    stop) rm -f /run/active /run/activating ;;
    disable) rm -f /run/enabled /run/active ;;
    is-enabled) test -e /run/enabled ;;
    is-active) test ! -e /run/activating || echo activating; test -e /run/active ;;
    *) exit 1 ;;
  esac`,
};

/** Makes `export NAME=$(command)` fail with its command. A shell would ignore that, and export an empty value. */
function withExitStatus(line: string): string {
  return line.replace(/^export (\w+)=(\$\(.*\))$/, '$1=$2; export $1');
}

/** On a busy test machine, a TLS handshake can take longer than the 2 s that a store command allows by default. */
function withPatience(line: string): string {
  return line.replaceAll(
    /\bconclave (?=--endpoints |endpoint |member |snapshot save )/g,
    '$&--dial-timeout=30s --command-timeout=60s ',
  );
}

/** A workstation and member machines, on which the commands of the operations manual run. */
export class PageMachines {
  readonly machines = new Map<string, Machine>();
  private sandbox: Sandbox | undefined;
  /** It has no link to the host, because Chromium aborts its requests when the host gains or loses an address. */
  private hub: Namespace | undefined;

  readonly workstation = (): Machine => this.machines.get('workstation')!;
  readonly machineOf = (line: string): Machine =>
    this.machines.get(/# on (\S+)$/.exec(line)?.[1] ?? 'workstation')!;

  async boot(members: readonly string[]): Promise<void> {
    const sandbox = (this.sandbox = new Sandbox());
    const hub = (this.hub = await Namespace.create());
    hub.ip('link add bridge0 up type bridge');
    const packs = process.env['CONCLAVE_PACKAGES'] ?? join(sandbox.root, 'packs');
    if (process.env['CONCLAVE_PACKAGES'] === undefined)
      execFileSync(process.execPath, ['scripts/pack.mjs', `--out=${packs}`], { cwd: repositoryRoot });
    const tarball = (name: string): string =>
      readdirSync(packs).find((file) => file.startsWith(`conclave-${name}-`))!;
    // The machines have no route to a registry.
    copyPackages(['libsql', `@lmdb/lmdb-linux-${process.arch}`, 'rxjs'], sandbox.root);
    unpack(join(packs, tarball('client')), join(sandbox.root, 'node_modules/@conclave/client'));
    for (const [name, script] of Object.entries(tools))
      writeFileSync(join(sandbox.writable('tools'), name), `#!/bin/sh -e\n${script}\n`, { mode: 0o755 });
    const names = ['workstation', ...members.map((name) => `${name}.example`)];
    const places = names.map((name, at) => ({ name, address: `10.64.0.${at + 1}` }));
    const hosts = ['127.0.0.1 localhost', ...places.map(({ address, name }) => `${address} ${name}`)].join(
      '\n',
    );
    for (const place of places) this.machines.set(place.name, await Machine.boot(sandbox, hub, place, hosts));
    const workstation = this.workstation();
    cpSync(join(packs, tarball('server')), join(workstation.home, tarball('server')));
    writeFileSync(join(workstation.home, 'lock-writer.mjs'), lockWriterSource);
    await workstation.run(`echo export CONCLAVE_PASSWORD=${password} > variables`);
  }

  async shutDown(): Promise<void> {
    await Promise.all([...this.machines.values()].map((machine) => machine.shutDown()));
    await this.hub?.close();
    await this.sandbox?.remove();
  }

  /** Runs lines of the page, each on its machine. Returns the output of the last. */
  readonly run = async (...lines: readonly string[]): Promise<string> => {
    let output = '';
    for (const line of lines) {
      const machine = this.machineOf(line);
      const [sudo, user = 'root'] = /^sudo (?:-u (\w+) )?/.exec(line) ?? [];
      const { code, stdout, stderr } = await (sudo !== undefined
        ? machine.run(line.slice(sudo.length).replace('$USER', 'nobody'), user, password)
        : machine.run(`. ./variables\n${withExitStatus(withPatience(line))}\nexport -p > variables`));
      output = stdout.toString();
      expect(code, `${line}\n${output}${stderr}`).toBe(0);
      if (/systemctl (stop|disable)/.test(line)) await machine.killAll();
      const starts = /install\.sh(?! --no-start)|systemctl (start|enable)/.test(line);
      if (starts && machine.ready === undefined) await machine.startUnit();
    }
    return output;
  };

  /** Runs a CLI command with root's certificate, which the manual selects under "Emergency access". */
  readonly asRoot = (command: string, name = 'a'): Promise<string> => {
    const status = borrowedCommands('Emergency access').at(-1)!;
    const line = status.replace('a.example', `${name}.example`).replace(/status$/, command);
    return this.run(`env -u CONCLAVE_USER -u CONCLAVE_PASSWORD ${line}`);
  };

  /** The service has only its URL, and no cache from an earlier run. */
  readonly expectSecret = async (): Promise<void> => {
    const variables = 'PATH="$PATH" HOME="$home" TMPDIR="$home" CONCLAVE_URL="$CONCLAVE_URL"';
    // On a busy test machine, a start can take longer than the default of 5 s.
    const service = borrowedCommands('Read a secret').at(-1)!.replace(' -- ', ' --start-timeout=60s -- ');
    expect(await this.run(`home=$(mktemp -d -p ~); env -i -C "$home" ${variables} ${service}`)).toBe(
      's3cret\n',
    );
  };

  /** Starts an application with the current `CONCLAVE_URL` on the workstation. */
  startApp(ttl: string): Promise<LockWriter> {
    return LockWriter.of(
      this.workstation().start(`. ./variables; exec node lock-writer.mjs ${ttl} ${password}`),
    );
  }

  /** The application's keys that a member has. */
  async writtenKeys(name = 'a'): Promise<string[]> {
    return (await this.asRoot(`get --prefix ${keyPrefix} --keys-only`, name)).split('\n').filter(Boolean);
  }
}
