// Commands that run a member or a config center until it is stopped.
import { checkStorage, load } from './built-modules.mjs';
import { serve } from './server-command.mjs';

/** @import { Command } from 'commander' */
/** @import { CenterCommandOptions } from '../apps/center/src/application/center-command.js' */
/** @import { DevOptions } from '../apps/server/src/dev/dev-command.js' */

/**
 * @param {Command} program
 * @param {readonly string[]} words
 */
export function addMemberCommands(program, words) {
  program
    .command('server')
    .description("run a cluster member; accepts etcd's flags (see `conclave server --help`)")
    .usage('[--flag=value …]')
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(() => serve(words));

  program
    .command('dev')
    .description(
      'run a development server that serves configuration from a folder and releases each saved change',
    )
    .argument(
      '<folder>',
      'folder with <app>/<namespace>.{yaml,json,properties,txt} and <app>/<env>/<namespace>.… files',
    )
    .option('--port <port>', 'client port on 127.0.0.1; 0 selects a free port', '2379')
    .option('--env <env>', 'environment for files placed directly in an app folder', 'dev')
    .option('--data-dir <directory>', 'data directory; by default, data is kept in memory and lost on exit')
    .action(async (/** @type {string} */ folder, /** @type {Omit<DevOptions, 'folder'>} */ options) => {
      await checkStorage();
      const { runDev } = await load.dev();
      await runDev({ ...options, folder });
    });
}

/** @param {Command} program */
export function addCenterCommand(program) {
  program
    .command('center')
    .description('run a standalone config center for an existing Conclave or etcd cluster')
    .requiredOption(
      '--endpoints <list>',
      'comma-separated cluster endpoints, or set CONCLAVE_ENDPOINTS',
      process.env.CONCLAVE_ENDPOINTS || undefined,
    )
    .option('--listen <host:port>', 'address that the config center listens on', '127.0.0.1:2381')
    .option('--login', "require a login with the cluster's users and roles; --user needs the root role")
    .option('--no-login', 'give every client full access; beyond loopback, this or --login is required')
    .option(
      '--host-whitelist <names>',
      'comma-separated host names that clients use; without --login, a name with a dot must be listed',
    )
    .option('--user <name[:password]>', 'cluster credentials, or set CONCLAVE_USER or CONCLAVE_TOKEN')
    .option('--password <password>', 'password for --user, or set CONCLAVE_PASSWORD')
    .option(
      '--cacert <file>',
      'CA certificate file for verifying the cluster members, or set CONCLAVE_CACERT',
    )
    .option('--cert <file>', 'client certificate file for connecting to the cluster, or set CONCLAVE_CERT')
    .option('--key <file>', 'client private key file, or set CONCLAVE_KEY')
    .option('--releases <number>', 'number of releases to retain per namespace', '100')
    .option('--audit-days <number>', 'audit log retention in days', '90')
    .option(
      '--database <location>',
      'index database for search and the audit log: a file path or a postgres://… URL (default: a temporary file)',
    )
    .option(
      '--keyring <file>',
      'file with the master keys for secrets; without it, secrets cannot be set or revealed',
    )
    .option('--proxy <url>', 'HTTP proxy for sign-in and webhooks, or set CONCLAVE_CENTER_PROXY')
    .option(
      '--proxy-bypass <hosts>',
      'comma-separated hosts to reach without the proxy, or set CONCLAVE_CENTER_PROXY_BYPASS',
    )
    .action(async (/** @type {Omit<CenterCommandOptions, 'version'>} */ options) => {
      const { runCenter } = await load.center();
      const { withConnectionVariables } = await load.client();
      const { default: manifest } = await import('../package.json', { with: { type: 'json' } });
      await runCenter({ ...options, ...(await withConnectionVariables(options)), version: manifest.version });
    });
}
