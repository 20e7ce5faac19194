import { CenterError, type PipelineSession, type Session } from '@conclave/center-api';
import { utcTime } from '../config/base/times.js';
import { groupsProblems } from '../config/access/user-lines.js';
import {
  type Context,
  type Contexts,
  readContexts,
  updateContexts,
  withContext,
} from '../connection/context-file.js';
import { addressVariable, selectedContext } from '../connection/context.js';
import { UsageError } from '../exit-codes.js';
import { parseList } from '../operator/arguments.js';
import { type Terminal } from '../terminal.js';
import { withCiRetries } from './ci-retry.js';
import { logInWithCode } from './code-login.js';
import { isLocal, parseUrls, type SettingFlags, withSettings } from './context-settings.js';
import { type ContextSummary, summaryOf } from './context-summary.js';
import { withOtherMembers } from './discovery.js';
import { readIdToken } from './id-token.js';
import { connectTo, discardSession, revokeSession } from './saved-session.js';

interface LoginFlags extends SettingFlags {
  readonly context?: string;
  readonly ci?: boolean;
  readonly audience?: string;
  readonly rule?: string;
}

export async function login(
  terminal: Terminal,
  words: readonly string[],
  flags: LoginFlags,
): Promise<ContextSummary> {
  const { environment } = terminal;
  if (!flags.ci && (flags.audience ?? flags.rule) !== undefined)
    throw new UsageError('--audience and --rule need --ci');
  const addresses = words.length === 0 ? undefined : words.flatMap(parseList);
  const saved = await readContexts(environment);
  const base = baseContext(saved, addresses, flags, environment);
  // Saved certificates take precedence over variables, which may be meant for another cluster.
  const variables = (base.ca ?? base.cert) === undefined ? environment : {};
  const target = await withSettings({ ...base, session: undefined }, flags, variables);
  // If the file cannot be written, fail before a session exists.
  await updateContexts(terminal, (unchanged) => unchanged);
  const started = await authenticate(terminal, target, {
    audience: addresses?.[0]?.replace(/\/$/, ''),
    ...flags,
  });
  const { user = '', expiresAt } = started?.session ?? {};
  const context = await withOtherMembers(terminal, {
    ...target,
    session: started && { token: started.token, user, expiresAt },
  });
  await updateContexts(terminal, (latest) => ({ ...withContext(latest, context), current: context.name }));
  if (started === undefined) terminal.print('authentication is disabled, so no session is needed');
  else reportSession(terminal, started.session);
  reportCurrent(terminal, context);
  await discardSession(
    terminal,
    saved.contexts.find(({ name }) => name === context.name),
  );
  return summaryOf(context, true);
}

export async function logout(
  terminal: Terminal,
  flags: { readonly context?: string },
): Promise<{ readonly name: string; readonly user: string } | null> {
  const context = selectedContext(
    await readContexts(terminal.environment),
    flags.context,
    terminal.environment,
  );
  if (context?.session === undefined) {
    terminal.print('you are not logged in');
    return null;
  }
  const { name, session } = context;
  await revokeSession(terminal, context).catch((error: unknown) => {
    terminal.tell(`the session is still saved; retry, or delete it with: conclave context remove ${name}`);
    throw error;
  });
  await updateContexts(terminal, (saved) => ({
    ...saved,
    contexts: saved.contexts.map((one) =>
      one.session?.token === session.token ? { ...one, session: undefined } : one,
    ),
  }));
  terminal.print(`logged ${session.user} out of context '${name}'`);
  return { name, user: session.user };
}

/** Also warns about variables with which the next command would not use this context. */
export function reportCurrent(terminal: Terminal, { name, centers, env = 'dev', session }: Context): void {
  const { environment } = terminal;
  terminal.print(`current context: ${name} (${centers.join(', ')}), environment ${env}`);
  const overriding = [
    addressVariable(environment),
    session && ['CONCLAVE_USER', 'CONCLAVE_TOKEN'].find((variable) => environment[variable]),
    (environment['CONCLAVE_CONTEXT'] || name) !== name && 'CONCLAVE_CONTEXT',
    (environment['CONCLAVE_ENV'] || env) !== env && 'CONCLAVE_ENV',
  ];
  for (const variable of overriding)
    if (variable) terminal.tell(`warning: ${variable} takes precedence over this context; unset it`);
}

/** Saved settings are kept only for the same cluster, which a common address identifies. */
function baseContext(
  saved: Contexts,
  addresses: readonly string[] | undefined,
  flags: LoginFlags,
  environment: Terminal['environment'],
): Context {
  if (addresses === undefined) {
    const selected = selectedContext(saved, flags.context, environment);
    if (selected === undefined)
      throw new UsageError("there is no current context; pass the console's address: conclave login URL");
    return selected;
  }
  const centers = parseUrls(addresses, Boolean(flags.cacert ?? environment['CONCLAVE_CACERT']));
  const name = flags.context ?? (environment['CONCLAVE_CONTEXT'] || undefined);
  const matching = saved.contexts.filter((one) => one.centers.some((url) => centers.includes(url)));
  const known =
    matching.find((one) => one.name === (name ?? saved.current)) ??
    (name === undefined ? matching[0] : undefined);
  const derived = centers[0]!.replace(/^\w+:\/\/\W*/, '').replace(/[^\w.:-]+/g, '-');
  return { name: name ?? derived, ...known, centers };
}

/** Undefined while authentication is disabled. */
async function authenticate(
  terminal: Terminal,
  context: Context,
  { ci, audience, rule }: LoginFlags,
): Promise<PipelineSession | undefined> {
  const connection = await connectTo(terminal, context);
  const { client } = connection;
  const retried = <T>(attempt: () => Promise<T>): Promise<T> =>
    ci ? withCiRetries(terminal, attempt) : attempt();
  try {
    if (!(await retried(() => client.session())).needsLogin) return undefined;
    if (context.centers.some((url) => url.startsWith('http://') && !isLocal(url)))
      terminal.tell('warning: with http://, the session crosses the network unencrypted; use https://');
    if (!ci) return await logInWithCode(terminal, connection);
    const idToken = await retried(() => readIdToken(terminal.environment, audience ?? context.centers[0]!));
    return await retried(() => client.sessions.logInPipeline({ idToken, rule }));
  } catch (error) {
    // The usual next steps for these errors name flags that this command does not have.
    if (error instanceof CenterError && error.code === 'login-needed')
      throw new Error(error.message, { cause: error });
    if (error instanceof CenterError && error.reason === 'not-a-center')
      throw new Error(`${error.message}; pass the URL of the console`, { cause: error });
    throw error;
  }
}

function reportSession(
  terminal: Terminal,
  { user, expiresAt, grants, isAdministrator, profile, sso }: Session,
): void {
  terminal.print(`logged in as ${user}${expiresAt === undefined ? '' : ` until ${utcTime(expiresAt)} UTC`}`);
  if (profile?.groupsProblem !== undefined)
    terminal.tell(`warning: ${groupsProblems[profile.groupsProblem]}`);
  if (grants.length === 0 && isAdministrator !== true)
    terminal.tell(`warning: ${user} has no roles yet; request one from ${sso?.contact ?? "the app's admin"}`);
}
