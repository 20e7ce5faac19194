import { type KeyRight } from '@conclave/center-api';
import { requireEnv } from '../config/known-names.js';
import { type ConfigSession } from '../config/session.js';
import { UsageError } from '../exit-codes.js';
import { tableLines } from '../table.js';
import { prepareUrl, type UrlFlags } from './token-url.js';

interface CreateFlags extends UrlFlags {
  readonly proposed?: boolean;
  readonly grant?: readonly string[];
}

export async function listTokens(session: ConfigSession): Promise<void> {
  const tokens = await session.center.appTokens();
  const rows = tokens.map(({ name, app, env, clients, needsUpgrade }) => [
    name,
    app,
    env,
    String(clients),
    needsUpgrade === true ? 'needs upgrade' : 'current',
  ]);
  session.show(tokens, () => tableLines(['NAME', 'APP', 'ENV', 'CLIENTS', 'STATE'], rows));
}

/** Only the secret goes to standard output, so that a script can capture it. */
export async function createToken(
  session: ConfigSession,
  app: string,
  { proposed = false, grant = [], ...flags }: CreateFlags,
): Promise<void> {
  const { center, env, terminal } = session;
  // An unset shell variable would otherwise grant every key.
  if (grant.includes(''))
    throw new UsageError('--grant: the prefix is empty; no token was created; pass a prefix, such as shop/');
  await requireEnv(session, env);
  const urlOf = await prepareUrl(session, app, flags);
  const rights: readonly KeyRight[] = [
    ...(proposed ? (await center.appRights(env, app)).used : []),
    ...grant.map((key): KeyRight => ({ key, isPrefix: true, access: 'readwrite' })),
  ];
  const created = await center.createAppToken({ app, env, rights });
  for (const { key, isPrefix, access } of rights)
    terminal.tell(`granted ${access} on ${key}${isPrefix ? '*' : ''}`);
  const url = urlOf?.(created);
  const variable = url === undefined ? 'CONCLAVE_TOKEN' : 'CONCLAVE_URL';
  terminal.tell(`created ${created.name}; set ${variable} to this secret, which is shown only once`);
  session.show({ ...created, url }, () => [url ?? created.token]);
}

export async function upgradeToken(session: ConfigSession, name: string): Promise<void> {
  const upgrade = await session.center.upgradeAppToken(name);
  const keys = upgrade.granted.map(({ key }) => `${key}*`).join(', ');
  session.show(upgrade, () => [
    keys === '' ? `${name} needs no upgrade` : `upgraded ${name}: granted ${keys}`,
  ]);
}

export async function deleteToken(session: ConfigSession, name: string): Promise<void> {
  await session.center.deleteAppToken(name);
  session.show({ name }, () => [`revoked ${name}`]);
}
