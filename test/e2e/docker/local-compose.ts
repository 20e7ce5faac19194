import { containerOf, members, restores } from './compose-file.js';
import { type Container } from './local-containers.js';
import { LocalPlatform, type Rule } from './local-platform.js';

/** The `docker` commands of the runbooks. The sandbox's root is the working directory. */
export class LocalCompose extends LocalPlatform {
  protected readonly rules: readonly Rule[] = [
    [/^docker compose (?:stop|down)$/, () => this.stop(...members)],
    [/^docker compose rm --stop --force (\S+)$/, (name) => this.stop(name)],
    [/^docker compose exec (\S+) (.*)/, (name, line) => this.exec(name, line)],
    [
      /^docker compose run --rm --entrypoint (\S+) (\S+) (.*)/,
      (program, name, rest) => this.exec(name, `${program} ${rest}`),
    ],
    [
      /^docker compose run --rm -T --entrypoint sh (\S+) -c '(.*)' < (\S+)$/,
      (name, script, file) => this.exec(name, `sh -c '${script} < ${this.containers.sandbox.root}/${file}'`),
    ],
    [
      /^docker compose run --rm -e (\w+)=(\S+) (\S+)$/,
      (variable, value, name) =>
        this.runUntilReady({ ...containerOf(name), env: { ...containerOf(name).env, [variable]: value } }),
    ],
    [
      /^for n in 1 2 3; do RESTORE_FILE=(\S+) docker compose run --rm restore-\$n; done$/,
      (file) =>
        Promise.all(restores.map((name) => this.containers.run(containerOf(name, { RESTORE_FILE: file })))),
    ],
    [
      /^(?:CLUSTER_STATE=(\w+) )?docker compose up -d ?(\S*)$/,
      (state, name) => this.up(name ? [name] : members, state),
    ],
    [
      /^docker volume rm --force (.*)/,
      (names) => names.split(' ').map((name) => this.containers.deleteVolume(name.replace(/^conclave_/, ''))),
    ],
  ];

  container(name: string): Container {
    return containerOf(name);
  }

  private async up(names: readonly string[], state: string | undefined): Promise<void> {
    for (const name of names) this.start(name, containerOf(name, state ? { CLUSTER_STATE: state } : {}));
    await this.ready(...names);
  }
}
