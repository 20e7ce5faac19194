import { type ClientOptions } from '@conclave/client';
import { type ConnectionUrl } from '@conclave/config-model';
import { type Command } from 'commander';
import { UsageError } from '../exit-codes.js';
import { type DefineCommand } from '../operator/define-command.js';
import { wordsAfterSeparator } from '../supervision/invocation.js';
import { canSupervise } from '../supervision/supervisor.js';
import { type Terminal } from '../terminal.js';
import { type ConfiguredRun } from './configured-run.js';
import { trackDroppedFlags } from './dropped-flags.js';
import { addRunOptions, type RunFlags } from './run-flags.js';

const details = `
Pass --prefix, --vars, --vars-file or --file. Earlier namespaces take precedence.
Secrets are decrypted with CONCLAVE_SECRET_KEY. --check receives the candidate's
variables, and the path of the candidate file in CONCLAVE_CONFIG_FILE.
With several files, use CONCLAVE_CONFIG_FILE_1, CONCLAVE_CONFIG_FILE_2 and so on.
Every --check and every --health must pass.
CONCLAVE_URL supplies the connection, the app key, and defaults for the
namespaces, --env, --app, --prefix, --vars and --vars-file. Without
them, the namespace is APP/env, and the names are those in .env.example.

Exit codes:
  the command's own status, or
  2    usage error
  125  conclave failed, for example because no configuration is available
  126  the command is not executable
  127  the command was not found`;

export function addRunCommand(program: Command, define: DefineCommand): void {
  let configured: ConfiguredRun;
  const prepare = async (terminal: Terminal, url?: ConnectionUrl): Promise<Partial<ClientOptions>> => {
    if (!canSupervise) throw new UsageError('conclave run needs POSIX process groups; on Windows, use WSL');
    const [file, ...words] = wordsAfterSeparator(program) ?? [];
    const namespaces = run.args.slice(0, -1 - words.length);
    if (!file)
      throw new UsageError('pass namespaces, then -- and the command: conclave run APP/NAMESPACE -- COMMAND');
    for (const flag of droppedFlags())
      terminal.tell(`warning: ${flag} has several values, and only the last one is used; pass it once`);
    // Help and the other commands do not wait for the SDK and the parsers to load.
    const { ConfiguredRun } = await import('./configured-run.js');
    configured = new ConfiguredRun(
      terminal,
      namespaces,
      [file, ...words],
      run.optsWithGlobals<RunFlags>(),
      url,
    );
    return configured.clientOptions();
  };
  const run: Command = define(
    program,
    'run <app/namespace...>',
    'run a command with its configuration in variables or a file',
    (session) => configured.run(session.client),
    prepare,
  );
  addRunOptions(run)
    .usage('[options] [app/namespace...] -- <command...>')
    .addHelpText('after', details)
    .showHelpAfterError('(put -- before the command and its options; add --help for usage)');
  const droppedFlags = trackDroppedFlags(run);
}
