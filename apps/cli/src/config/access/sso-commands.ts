import {
  type ConfigureProvider,
  type Provider,
  signInPath,
  type SignInRestriction,
} from '@conclave/center-api';
import { type Command, Option } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { type MakeCommand } from '../base/define-command.js';
import { type ConfigSession } from '../base/session.js';

interface SetFlags extends Partial<Omit<ConfigureProvider, 'clientSecret' | keyof SignInRestriction>> {
  readonly allowDomain?: readonly string[];
  readonly allowGroup?: readonly string[];
  readonly allowAllDomains?: boolean;
  readonly allowAllGroups?: boolean;
  readonly clientSecretStdin?: boolean;
  readonly publicClient?: boolean;
}

export function addSsoCommands(config: Command, make: MakeCommand): void {
  const group = config.command('sso').description('configure single sign-on; requires the root role');
  make('show', 'print the OpenID Connect provider and its redirect URIs', show, group);
  make('set', 'configure the provider; with the same issuer, omitted settings are kept', set, group)
    .option('--issuer <url>', "the provider's issuer URL; changing it ends the sessions of all people")
    .option('--client-id <id>', 'client ID at the provider')
    .option('--client-secret-stdin', 'read the client secret from standard input')
    .addOption(
      new Option('--public-client', 'remove the stored client secret').conflicts('clientSecretStdin'),
    )
    .option('--contact <text>', 'whom a user without roles should contact')
    .option('--label <text>', "name on the sign-in button (default: the issuer's host)")
    .option('--groups-claim <claim>', 'claim with the groups; empty for none (default: groups)')
    .option(
      '--scopes <list>',
      'comma-separated scopes (default: profile, email and groups, if supported)',
      (text) => text.split(/[\s,]+/).filter(Boolean),
    )
    .option(
      '--allow-domain <domain>',
      'restrict sign-in to verified email addresses of this domain; repeatable; replaces the list',
      collect,
    )
    .option(
      '--allow-group <group>',
      'restrict sign-in to members of this group; repeatable; replaces the list',
      collect,
    )
    .addOption(
      new Option('--allow-all-domains', 'remove the restriction to domains').conflicts('allowDomain'),
    )
    .addOption(new Option('--allow-all-groups', 'remove the restriction to groups').conflicts('allowGroup'));
  make('remove', 'disable single sign-on and end the sessions of all people', remove, group);
}

/** A group's name can contain commas, so values are not split. */
function collect(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}

async function show(session: ConfigSession): Promise<void> {
  const { provider } = await session.center.signIn.settings();
  if (provider !== undefined) await showProvider(session, provider);
  else session.show(null, () => ['single sign-on is not configured; see: conclave config sso set --help']);
}

async function set(session: ConfigSession, flags: SetFlags): Promise<void> {
  const { signIn } = session.center;
  const { provider } = await signIn.settings();
  const kept = flags.issuer === undefined || flags.issuer === provider?.issuer ? provider : undefined;
  const { issuer, clientId, contact, label, groupsClaim, scopes } = { ...kept, ...flags };
  if (issuer === undefined || clientId === undefined || contact === undefined)
    throw new UsageError('a new provider needs --issuer, --client-id and --contact; nothing was changed');
  const clientSecret = await clientSecretOf(session, flags);
  const settings = { issuer, clientId, clientSecret, contact, label, groupsClaim, scopes };
  const allowedDomains = flags.allowAllDomains ? [] : flags.allowDomain;
  const allowedGroups = flags.allowAllGroups ? [] : flags.allowGroup;
  const configured = await signIn.configureProvider({ ...settings, allowedDomains, allowedGroups });
  await showProvider(session, configured);
  for (const warning of configured.warnings ?? []) session.terminal.tell(`warning: ${warning}`);
}

async function clientSecretOf({ terminal }: ConfigSession, flags: SetFlags): Promise<string | undefined> {
  if (!flags.clientSecretStdin) return flags.publicClient ? '' : undefined;
  const input = terminal.isInputTerminal ? terminal.askSecret('Client secret: ') : terminal.readInput();
  const secret = (await input).toString().trim();
  // An unset shell variable would otherwise remove the secret, and break every sign-in.
  if (!/^\P{Cc}+$/u.test(secret))
    throw new UsageError(
      'the client secret must be one line of text; nothing was changed; for none, pass --public-client',
    );
  return secret;
}

async function remove(session: ConfigSession): Promise<void> {
  await session.center.signIn.removeProvider();
  session.show({}, () => ['single sign-on is disabled; people and their roles are kept']);
}

async function showProvider(session: ConfigSession, provider: Provider): Promise<void> {
  const cluster = await session.center.cluster().catch(() => undefined);
  const members =
    cluster?.connectedId === undefined ? [] : cluster.members.flatMap(({ clientUrls }) => clientUrls);
  const given = session.urls.map((url) => url.replace(/\/$/, ''));
  // Behind a proxy, browsers do not use the members' own addresses.
  const urls = members.some((url) => given.includes(url)) ? [...given, ...members] : given;
  const redirectUris = [...new Set(urls.map((url) => new URL(url + signInPath).href))];
  session.show({ ...provider, redirectUris }, () => [
    `issuer         ${provider.issuer}`,
    `client ID      ${provider.clientId}`,
    `client secret  ${provider.hasClientSecret ? 'stored' : 'none'}`,
    `label          ${provider.label}`,
    `contact        ${provider.contact}`,
    `groups claim   ${provider.groupsClaim || 'none'}`,
    `scopes         ${provider.scopes.join(' ')}`,
    `domains        ${provider.allowedDomains?.join(', ') || 'all'}`,
    `groups         ${provider.allowedGroups?.join(', ') || 'all'}`,
    'register these redirect URIs at the provider, and one for any other address of the console:',
    ...redirectUris.map((uri) => `  ${uri}`),
  ]);
}
