import { utcTime } from '../config/base/times.js';
import { readContexts, updateContexts, withContext } from '../connection/context-file.js';
import { addressVariable, contextNamed, withStorePort } from '../connection/context.js';
import { UsageError } from '../exit-codes.js';
import { parseList } from '../operator/arguments.js';
import { tableLines } from '../table.js';
import { type Terminal } from '../terminal.js';
import { parseUrls, type SettingFlags, withSettings } from './context-settings.js';
import { type ContextSummary, summaryOf } from './context-summary.js';
import { reportCurrent } from './login.js';
import { discardSession } from './saved-session.js';

export async function listContexts(terminal: Terminal): Promise<readonly ContextSummary[]> {
  const { environment, wallClock } = terminal;
  const { current, contexts } = await readContexts(environment);
  const selected = environment['CONCLAVE_CONTEXT'] || current;
  const listed = contexts.map((context) => summaryOf(context, context.name === selected));
  const expiry = (at: number): string => (at <= wallClock.now() ? 'expired' : utcTime(at));
  const rows = listed.map(({ name, isCurrent, centers, endpoints, env, user = '-', expiresAt }) => [
    `${isCurrent ? '*' : ' '} ${name}`,
    env,
    user,
    expiresAt === undefined ? '-' : expiry(expiresAt),
    centers.join(',') + (endpoints?.length ? ` (store: ${endpoints.join(',')})` : ''),
  ]);
  const lines =
    rows.length === 0
      ? ['no contexts; to create one, run: conclave login URL']
      : tableLines(['  NAME', 'ENV', 'USER', 'EXPIRES (UTC)', 'ADDRESSES'], rows);
  for (const line of lines) terminal.print(line);
  const variable = addressVariable(environment);
  if (variable !== undefined) terminal.tell(`warning: ${variable} is set, which disables contexts`);
  return listed;
}

export async function useContext(
  terminal: Terminal,
  name: string | undefined,
  { none = false }: { readonly none?: boolean },
): Promise<ContextSummary | null> {
  if (none === (name !== undefined)) throw new UsageError('pass either a context name or --none');
  const context =
    name === undefined ? undefined : contextNamed(await readContexts(terminal.environment), name);
  await updateContexts(terminal, (saved) => ({ ...saved, current: name }));
  if (context === undefined) terminal.print('no context is current; the default address is 127.0.0.1:2379');
  else reportCurrent(terminal, context);
  return context === undefined ? null : summaryOf(context, true);
}

export async function setContext(
  terminal: Terminal,
  name: string,
  flags: SettingFlags & { readonly center?: string },
): Promise<ContextSummary> {
  const { current, contexts } = await readContexts(terminal.environment);
  const previous = contexts.find((context) => context.name === name);
  const addresses =
    flags.center === undefined
      ? (previous?.centers ?? parseList(flags.endpoints ?? '').map(withStorePort))
      : parseList(flags.center);
  if (addresses.length === 0)
    throw new UsageError(`context '${name}' needs addresses; pass --center or --endpoints`);
  const centers = parseUrls(addresses, Boolean(flags.cacert ?? previous?.ca));
  // A new address may belong to another cluster, which must not receive the session.
  const session = centers.every((url) => previous?.centers.includes(url)) ? previous?.session : undefined;
  const context = await withSettings({ ...previous, name, centers, session }, flags, {});
  await updateContexts(terminal, (saved) => withContext(saved, context));
  terminal.print(
    `saved context '${name}'${name === current ? '' : `; to select it, run: conclave context use ${name}`}`,
  );
  if (session !== previous?.session) {
    terminal.tell(`a new address needs a new session; run: conclave login --context ${name}`);
    await discardSession(terminal, previous);
  }
  return summaryOf(context, name === current);
}

export async function removeContext(terminal: Terminal, name: string): Promise<{ readonly name: string }> {
  const context = contextNamed(await readContexts(terminal.environment), name);
  await updateContexts(terminal, ({ current, contexts }) => ({
    current: current === name ? undefined : current,
    contexts: contexts.filter((other) => other.name !== name),
  }));
  terminal.print(`removed context '${name}'`);
  await discardSession(terminal, context);
  return { name };
}
