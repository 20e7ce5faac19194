// Commands that set up or inspect an installation, and then exit.
import { fileURLToPath } from 'node:url';
import { checkStorage, load } from './built-modules.mjs';
import { runText } from './output.mjs';

/** @import { Command } from 'commander' */
/** @import { InitEnvironment } from '../apps/server/src/init/init-command.js' */

/** @type {readonly [flag: string, description: string]} */
const jsonFlag = ['--json', 'print the result as JSON, and an error as JSON on stderr'];

/**
 * @param {Pick<InitEnvironment, 'stdout' | 'stderr'>} streams
 * @returns {InitEnvironment}
 */
export function initEnvironment({ stdout, stderr }) {
  return {
    templates: fileURLToPath(new URL('../docker/systemd', import.meta.url)),
    readPassword: async () => (await load.client()).readNewPassword('root'),
    now: Date.now,
    stdout,
    stderr,
  };
}

/**
 * @param {Command} program
 * @param {readonly string[]} words
 */
export function addInitCommand(program, words) {
  program
    .command('init')
    .description('write the certificates and settings of a production cluster (see `conclave init --help`)')
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async () => {
      const { runInitCommand } = await load.init();
      const given = words.slice(words.indexOf('init') + 1).filter((word) => word !== '--json');
      await runText(words, (streams) => runInitCommand(given, initEnvironment(streams)));
    });
}

/**
 * @param {Command} program
 * @param {readonly string[]} words
 */
export function addSnapshotCommand(program, words) {
  program
    .command('snapshot')
    .description('save, inspect, restore and convert snapshots (see `conclave snapshot help`)')
    .usage('<command> [options]')
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async () => {
      await checkStorage();
      const { runSnapshotCommand } = await load.snapshot();
      const given = words.slice(words.indexOf('snapshot') + 1);
      // These commands format their own results.
      await runText(words, ({ stderr }) =>
        runSnapshotCommand(given, { stdout: process.stdout, stderr, now: Date.now }),
      );
    });
}

/**
 * @param {Command} program
 * @param {readonly string[]} words
 */
export function addCertsCommand(program, words) {
  program
    .command('certs')
    .description('generate TLS certificates for a test cluster and its clients, and print example commands')
    .argument('[folder]', 'output folder; existing files are never overwritten', 'certs')
    .option(
      '--hosts <list>',
      'comma-separated host names and IP addresses of all members',
      'localhost,127.0.0.1',
    )
    .option('--days <number>', 'certificate validity in days', '365')
    .option(...jsonFlag)
    .action(async (/** @type {string} */ folder, /** @type {{ hosts: string, days: string }} */ options) => {
      const { makeCertificates } = await load.certs();
      /** @type {(stream: { write(text: string): unknown }) => (line: string) => void} */
      const linesTo = (stream) => (line) => stream.write(`${line}\n`);
      await runText(words, ({ stdout, stderr }) =>
        makeCertificates({ ...options, folder }, linesTo(stdout), linesTo(stderr)),
      );
    });
}

/**
 * @param {Command} program
 * @param {readonly string[]} words
 */
export function addHealthCommand(program, words) {
  program
    .command('healthcheck')
    .description('check the liveness of the member in this container; exit with 0 if it is live, otherwise 1')
    .argument('[pid]', 'process ID of the member or its parent', '1')
    .option(...jsonFlag)
    .action(async (/** @type {string} */ pid, /** @type {{ json?: boolean }} */ { json }) => {
      const { checkHealth } = await load.health();
      const problem = await checkHealth(Number(pid));
      await runText(words, async ({ stdout, stderr }) => {
        if (problem !== undefined) stderr.write(`${problem}\n`);
        else if (json) stdout.write('the member is live');
        return problem === undefined ? 0 : 1;
      });
      process.exit(process.exitCode);
    });
}

/** @param {Command} program */
export function addVersionCommand(program) {
  program
    .command('version')
    .description('print the Conclave version, the compatible etcd version and the Node.js version')
    .option(...jsonFlag)
    .action(async (/** @type {{ json?: boolean }} */ { json }) => {
      const { default: manifest } = await import('../package.json', { with: { type: 'json' } });
      const { serverVersion } = await load.server();
      const versions = { conclave: manifest.version, etcd: serverVersion, node: process.version };
      const lines = json
        ? [JSON.stringify(versions)]
        : Object.entries(versions).map((each) => each.join(' '));
      process.stdout.write(`${lines.join('\n')}\n`);
    });
}
