import { type AppToken, type CreateAppToken, type KeyRight, type NewAppToken } from '@conclave/center-api';
import { ExistingNames } from '@conclave/center-api/archive';
import { encodeSegment } from '@conclave/config-model';
import { requireEnv, suggestFlag } from '../config/base/known-names.js';
import { noteProductionMark } from '../config/base/production-notice.js';
import { type ConfigSession } from '../config/base/session.js';
import { UsageError } from '../exit-codes.js';
import { tableLines } from '../table.js';
import { prepareUrl, urlChoices, type UrlFlags } from './token-url.js';

interface CreateFlags extends UrlFlags {
  readonly create?: boolean;
  readonly proposed?: boolean;
  readonly grant?: readonly string[];
}

export async function listTokens(session: ConfigSession): Promise<void> {
  const tokens = await session.center.appTokens();
  const rows = tokens.map((token) => [
    token.name,
    token.app,
    token.env,
    clientsText(token),
    token.needsUpgrade === true ? 'lacks app scope' : 'current',
  ]);
  session.show(tokens, () => tableLines(['NAME', 'APP', 'ENV', 'CLIENTS', 'STATE'], rows));
  if (!session.isJson && tokens.some(({ needsUpgrade }) => needsUpgrade === true))
    session.terminal.tell(
      "a token that lacks its app scope cannot use the app's locks, elections and services; create a new token with `conclave tokens create`, deploy it, and delete the old one",
    );
}

/** A token must not look unused if the center cannot see all clients. */
function clientsText({ clients, isUsageUnknown = false }: AppToken): string {
  if (!isUsageUnknown) return String(clients);
  return clients === 0 ? 'unknown' : `${clients}+`;
}

/** Only the secret goes to standard output, so that a script can capture it. */
export async function createToken(
  session: ConfigSession,
  app: string,
  { create = false, proposed = false, grant = [], ...flags }: CreateFlags,
): Promise<void> {
  const { center, env, terminal } = session;
  // An unset shell variable would otherwise grant every key.
  if (grant.includes(''))
    throw new UsageError('--grant: the prefix is empty; no token was created; pass a prefix, such as shop/');
  const choices = urlChoices(session, app, flags);
  if (!create) await requireEnv(session, env);
  const { needsLogin, isAdministrator } = await center.session();
  const isDelegated = needsLogin && isAdministrator !== true;
  if (isDelegated && grant.length > 0)
    throw new Error('--grant requires the root role; no token was created; omit it for a standard token');
  if (create) {
    const names = await ExistingNames.read(center);
    await names.makeApp({ env, app }, {}, (created) => noteProductionMark(session, created));
  }
  const urlOf = choices && (await prepareUrl(session, app, choices));
  const used = proposed || isDelegated ? (await center.appRights(env, app)).used : [];
  const rights: readonly KeyRight[] = [
    ...(isDelegated ? [] : used),
    ...grant.map((key): KeyRight => ({ key, isPrefix: true, access: 'readwrite' })),
  ];
  const created = await createReading(session, { app, env, rights }, flags.namespaces);
  for (const right of rights) terminal.tell(`granted ${permissionText(right)}`);
  if (isDelegated && used.length > 0) {
    for (const right of used)
      terminal.tell(`warning: the token lacks ${permissionText(right)}, which ${app} uses`);
    terminal.tell(
      `root can add a permission with \`conclave role grant-permission ${created.name}\`, or create a token with --proposed`,
    );
  }
  const url = urlOf?.(created);
  const variable = url === undefined ? 'CONCLAVE_TOKEN' : 'CONCLAVE_URL';
  terminal.tell(`created ${created.name}; set ${variable} to this secret, which is shown only once`);
  session.show({ ...created, url }, () => [url ?? created.token]);
}

/** Creates a token that can read the namespaces of its URL. */
function createReading(
  { center }: ConfigSession,
  token: CreateAppToken,
  names: readonly string[] = [],
): Promise<NewAppToken> {
  const own = [token.app, encodeSegment(token.app, 'app')];
  const namespaces = names.filter((name) => name.includes('/') && !own.includes(name.split('/')[0]!));
  return center.createAppToken({ ...token, namespaces }).catch(suggestFlag('--create'));
}

function permissionText({ access, key, isPrefix }: KeyRight): string {
  return `${access} on ${key}${isPrefix ? '*' : ''}`;
}

export async function deleteToken(session: ConfigSession, name: string): Promise<void> {
  await session.center.deleteAppToken(name);
  session.show({ name }, () => [`revoked ${name}`]);
}
