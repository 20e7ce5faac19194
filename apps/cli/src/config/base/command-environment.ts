import { allows, CenterError } from '@conclave/center-api';
import { type Command } from 'commander';
import { unknownEnv } from './known-names.js';
import { type ConfigSession } from './session.js';
import { commandLine } from './words.js';

/** They accept `--env` for compatibility, and ignore it. */
const spanning = /^(tokens (list|delete)|locks (prefixes|add-prefix|remove-prefix))$/;

/**
 * These work in an environment that is not listed, and report it only if they find nothing: locks and jobs need no
 * catalog entry, an archive names its own environments, and an instance can be missing from one.
 */
const selfChecking = /^((locks|elections|jobs|services) .*|config (import|instances))$/;

/**
 * Names the environment of a command that has `--env`, and checks that it exists.
 *
 * @throws CenterError `not-found` (rejects)
 */
export async function enterEnvironment(session: ConfigSession, command: Command): Promise<void> {
  const { env, create } = command.opts<{ env?: string; create?: boolean }>();
  const path = `${command.parent?.name()} ${command.name()}`;
  if (env === undefined || spanning.test(path)) return;
  // With 2>&1, a successful command must still print only JSON.
  if (!session.isJson) session.deferEnvironmentNotice(`environment: ${env}${originOf(session, command)}`);
  if (create === true || selfChecking.test(path)) return;
  const known = await session.center.envs().catch(skipCheck);
  if (known === undefined || known.some(({ name }) => name === env)) return;
  const { needsLogin, grants } = await session.center.session();
  // The list omits deleted environments and those in which the user has no role. The command's own error says so.
  if ((needsLogin && !allows(grants, 'viewer', { env })) || (await isDeleted(session, env))) return;
  const mayCreate = !needsLogin || allows(grants, 'admin', { env: '*', app: '*', namespace: '*' });
  const canCreate = command.options.some(({ long }) => long === '--create');
  const remedy = canCreate ? 'add --create' : `create it: ${commandLine(['config', 'env', 'create', env])}`;
  const error = unknownEnv(env, known, mayCreate ? remedy : undefined);
  // A watch may start before the first release.
  if (path !== 'config watch') throw error;
  session.terminal.tell(error.message);
}

function originOf({ terminal }: ConfigSession, command: Command): string {
  const source = command.getOptionValueSource('env');
  if (source === 'cli') return '';
  if (source === 'link') return ' (from the link)';
  if (source === 'config') return ' (from the context)';
  return terminal.environment['CONCLAVE_ENV'] === undefined
    ? ' (the default; select another with --env)'
    : ' (from CONCLAVE_ENV)';
}

/** The command's own request names the role that it needs. */
function skipCheck(error: unknown): undefined {
  if (error instanceof CenterError && error.code === 'forbidden') return undefined;
  throw error;
}

async function isDeleted({ center }: ConfigSession, env: string): Promise<boolean> {
  const deleted = await center.lifecycle.deleted().catch(skipCheck);
  return deleted?.some(({ object }) => object.kind === 'env' && object.env === env) === true;
}
