import { cpSync, existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { freePorts } from '../../members/member-process.js';
import { type Invocation, Sandbox } from '../packages/sandbox.js';
import { type RunningCommand } from '../server/running-command.js';
import { environmentOf, imageStage, textsOf } from './dockerfile.js';

export interface Container {
  readonly host: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The volume's name for each mount point. */
  readonly mounts: Readonly<Record<string, string>>;
}

const containerPorts = [2379, 2380, 2381];
const [imageFolder = ''] = textsOf(imageStage, 'WORKDIR');

/** Runs the command lines of containers as local processes, with free ports for hosts and folders for volumes. */
export class LocalContainers {
  readonly sandbox = new Sandbox();
  /** The image's working directory, in which the server package is installed. */
  readonly image = join(this.sandbox.root, imageFolder);
  private readonly addresses = new Map<string, string>();

  async addHosts(hosts: readonly string[]): Promise<void> {
    const names = hosts.flatMap((host) => containerPorts.map((port) => `${host}:${port}`));
    const ports = await freePorts(names.length);
    names.forEach((name, index) => this.addresses.set(name, `127.0.0.1:${ports[index]}`));
  }

  address(host: string, port: number): string {
    const address = this.addresses.get(`${host}:${port}`);
    if (address === undefined) throw new Error(`no container has the address ${host}:${port}`);
    return address;
  }

  volume(name: string): string {
    return join(this.sandbox.root, 'volumes', name);
  }

  /** Copies files into a volume, each under its new name. */
  fillVolume(name: string, files: Readonly<Record<string, string>>): void {
    for (const [file, source] of Object.entries(files)) cpSync(source, join(this.volume(name), file));
    this.sandbox.writable(`volumes/${name}`);
  }

  /** Fills a volume like a Kubernetes TLS secret. The certificate is valid for servers and clients. */
  async fillWithCertificates(...names: readonly string[]): Promise<void> {
    const folder = this.sandbox.writable('certificates');
    await this.run({ host: '', command: ['conclave', 'certs', folder], mounts: {} });
    const files = { 'tls.crt': 'peer.pem', 'tls.key': 'peer-key.pem', 'ca.crt': 'ca.pem' };
    const sources = Object.entries(files).map(([name, file]) => [name, join(folder, file)] as const);
    for (const name of names) this.fillVolume(name, Object.fromEntries(sources));
  }

  deleteVolume(name: string): void {
    rmSync(this.volume(name), { recursive: true, force: true });
  }

  /** The names of the backups in a folder of a volume, oldest first. */
  backupsIn(folder: string, member = ''): string[] {
    const names = existsSync(this.volume(folder)) ? readdirSync(this.volume(folder)) : [];
    return names.filter((name) => /^conclave-.*\.db$/.test(name) && name.includes(`-${member}`)).sort();
  }

  /** Waits for a backup that contains all earlier writes. The next one may have begun before them. */
  async newBackupIn(folder: string, member = ''): Promise<string> {
    const count = this.backupsIn(folder, member).length;
    await expect.poll(() => this.backupsIn(folder, member).length).toBeGreaterThanOrEqual(count + 2);
    return this.backupsIn(folder, member).at(-1)!;
  }

  start(container: Container): RunningCommand {
    return this.sandbox.start(this.invocationOf(container));
  }

  run(container: Container): Promise<string> {
    return this.sandbox.run(this.invocationOf(container));
  }

  private invocationOf(container: Container): Invocation {
    const volumes = Object.entries(container.mounts).map(
      ([path, name]) => [path, this.sandbox.writable(`volumes/${name}`)] as const,
    );
    const local = (text: string): string =>
      [...volumes, [imageFolder, this.image] as const]
        .reduce((result, [path, folder]) => result.replaceAll(path, folder), text)
        .replaceAll(/(?<=:\/\/)([\w.-]+|\[::\]):(23\d\d)\b/g, (_, host: string, port: string) =>
          this.address(['0.0.0.0', '[::]', 'localhost'].includes(host) ? container.host : host, Number(port)),
        );
    const variables = Object.entries({ ...environmentOf(imageStage), ...container.env });
    const env = Object.fromEntries(variables.map(([name, value]) => [name, local(value)]));
    return {
      command: container.command.map(local),
      cwd: this.image,
      env: { ...env, TMPDIR: this.sandbox.writable('tmp') },
    };
  }
}

export const readyLine = 'ready to serve client requests';
