import { execFile } from 'node:child_process';
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { childrenCpuMs } from '../cpu-time.js';
import { releaseEdit } from './api-features.js';
import { type Feature, type Round, type Setting } from './feature.js';
import { env, envs, projectEnvironment, type Site, type Subject } from './site.js';

/** The CLI of a site's build, in a project of its own. */
export class Cli {
  readonly project: string;

  constructor(
    private readonly site: Site,
    private readonly centerUrl = site.member.url,
  ) {
    this.project = site.createProject();
  }

  run(line: string): Promise<unknown> {
    const words = [...line.split(' '), '--center', this.centerUrl, '--env', env, '--author', 'benchmark'];
    return this.node([this.site.options.build.program, ...words]);
  }

  node(words: readonly string[]): Promise<unknown> {
    const options = { cwd: this.project, env: projectEnvironment(this.project), maxBuffer: 2 ** 26 };
    return promisify(execFile)(process.execPath, words, options);
  }

  /** The CPU time of the command and of the servers together. */
  async cpuOf(line: string): Promise<number> {
    const before = childrenCpuMs();
    const servers = await this.site.cpuOf(() => this.run(line));
    return servers + childrenCpuMs() - before;
  }
}

/** @param prepare runs before each round, and is not measured. */
function command(
  name: string,
  lineOf: (main: Subject, site: Site) => string,
  prepare?: (site: Site, main: Subject) => Promise<unknown>,
): Feature {
  const probe = ({ site, main }: Setting): Round => {
    const cli = new Cli(site);
    return async () => {
      await prepare?.(site, main);
      return cli.cpuOf(lineOf(main, site));
    };
  };
  return { name: `CLI: ${name}`, probe };
}

/** Promotes a new value of one key. The subject has a release in both environments. */
export function promoteRound(site: Site, subject: Subject): Round {
  const cli = new Cli(site);
  const target = { ...subject.id, env: envs[1] };
  return async () => {
    await releaseEdit(site, subject);
    const spent = await cli.cpuOf(`config promote ${target.app}/main ${subject.path} --to ${target.env}`);
    // This fails unless the command has changed the draft.
    await site.release([target]);
    return spent;
  };
}

/** Exports the numbered apps, and changes each file. Returns the command that imports them. */
export async function prepareImport(cli: Cli, site: Site): Promise<() => string> {
  await cli.run('config export exported');
  const folder = join(cli.project, 'exported');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /app-\d+\/main\.ya?ml$/.test(file),
  );
  return () => {
    for (const file of files) appendFileSync(join(folder, file), `imported${site.next()}: true\n`);
    return 'config import exported';
  };
}

const emptyProcess = {
  name: 'node -e 0',
  probe: ({ site }: Setting): Round => {
    const cli = new Cli(site);
    return async () => {
      const before = childrenCpuMs();
      await cli.node(['-e', '0']);
      return childrenCpuMs() - before;
    };
  },
};

const edit = (site: Site, main: Subject): Promise<unknown> => site.edit(main);

export const cliFeatures: readonly Feature[] = [
  { ...command('get', ({ path }) => `config get shop/main ${path}`), baseline: emptyProcess },
  command('set', ({ path }, site) => `config set shop/main ${path}=${site.next()}`),
  command('diff', () => 'config diff shop/main', edit),
  command('release', () => 'config release shop/main', edit),
  command('history', () => 'config history shop/main'),
  command('compare', () => `config compare shop/main --with ${envs[1]}`),
  { name: 'CLI: promote', probe: ({ site, main }) => promoteRound(site, main) },
  command('instances', () => 'config instances'),
  command('locks', () => 'locks list'),
  command('export', (_, site) => `config export export-${site.next()}`),
  {
    name: 'CLI: import',
    probe: async ({ site }) => {
      const cli = new Cli(site);
      const nextImport = await prepareImport(cli, site);
      return () => cli.cpuOf(nextImport());
    },
  },
];
