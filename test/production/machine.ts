import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { type Sandbox } from '../e2e/packages/sandbox.js';
import { type CommandResult, runCommand } from '../e2e/server/command.js';
import { RunningCommand } from '../e2e/server/running-command.js';
import { type Namespace } from '../robustness/cluster/namespace.js';

interface Host {
  readonly name: string;
  readonly address: string;
}

/** The system folders become private overlays, so that an installation changes nothing outside. */
const boot = `
mount -t tmpfs tmpfs "$1"
for folder in /etc /var /usr/local; do
  mkdir -p "$1$folder/upper" "$1$folder/work"
  mount -t overlay overlay -o "lowerdir=$folder,upperdir=$1$folder/upper,workdir=$1$folder/work" $folder
done
mount -t tmpfs tmpfs /run
rm -f /etc/hosts
echo "$2" > /etc/hosts
ln -s "$3/node_modules" /usr/local/node_modules
echo booted
exec cat`;

export const canBootMachines: boolean =
  spawnSync('unshare', ['--net', '--mount', 'ip', 'link', 'add', 'type', 'bridge']).status === 0;

/** A network and mount namespace with a home folder. Needs root. */
export class Machine {
  private readonly running: RunningCommand[] = [];

  private constructor(
    private readonly holder: RunningCommand,
    private readonly tools: string,
    readonly home: string,
  ) {}

  /** @param hub has the bridge `bridge0`, to which the machine connects. */
  static async boot(
    sandbox: Sandbox,
    hub: Namespace,
    { name, address }: Host,
    hosts: string,
  ): Promise<Machine> {
    const layers = join(sandbox.root, `layers-${name}`);
    mkdirSync(layers);
    const shell = ['sh', '-ec', boot, 'sh', layers, hosts, sandbox.root];
    const holder = new RunningCommand('unshare', ['--net', '--mount', '--propagation=private', ...shell]);
    await holder.says('booted');
    hub.ip(`link add ${name} up master bridge0 type veth peer name eth0 netns ${holder.pid}`);
    const machine = new Machine(holder, join(sandbox.root, 'tools'), sandbox.writable(name));
    const connect = `ip link set lo up; ip address add ${address}/24 dev eth0; ip link set eth0 up`;
    expect(await machine.run(connect, 'root')).toMatchObject({ code: 0, stderr: '' });
    return machine;
  }

  run(script: string, user = 'nobody', input = ''): Promise<CommandResult> {
    return runCommand('nsenter', this.argumentsOf(script, user), { input });
  }

  start(script: string, user = 'nobody'): RunningCommand {
    const command = new RunningCommand('nsenter', this.argumentsOf(script, user));
    this.running.push(command);
    return command;
  }

  /** Runs the installed unit's commands in place of systemd. */
  async startUnit(): Promise<void> {
    const { code, stdout } = await this.run('cat /run/enabled /etc/systemd/system/conclave.service');
    if (code !== 0) throw new Error('the unit is not enabled');
    const setting = (name: string): string =>
      new RegExp(`^${name}=[-+]*(.*)`, 'm').exec(stdout.toString())![1]!;
    const member = this.start(
      `cd ${setting('WorkingDirectory')}; exec ${setting('ExecStart')}`,
      setting('User'),
    );
    this.ready = async () => {
      await member.says('ready to serve client requests');
      await this.run(setting('ExecStartPost'), 'root');
    };
  }

  /** Set once the unit is started. Waits for the member, and completes the unit's start. */
  ready: (() => Promise<void>) | undefined;

  async killAll(): Promise<void> {
    this.ready = undefined;
    await Promise.all(this.running.splice(0).map((command) => command.stop('SIGKILL')));
  }

  async shutDown(): Promise<void> {
    await this.killAll();
    await this.holder.stop('SIGKILL');
  }

  private argumentsOf(script: string, user: string): string[] {
    const path = `${this.tools}:${this.home}/conclave/bin:/usr/local/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`;
    const variables = [
      `PATH=${path}`,
      `HOME=${this.home}`,
      'npm_config_offline=true',
      `npm_config_cache=/run/npm-${user}`,
    ];
    const login = 'cd; exec setpriv --reuid "$0" --regid "$(id -g "$0")" --clear-groups sh -ec "$1"';
    return [
      `--target=${this.holder.pid}`,
      '--net',
      '--mount',
      'env',
      '-i',
      ...variables,
      'sh',
      '-ec',
      login,
      user,
      script,
    ];
  }
}
