import {
  attemptResult,
  chatServiceOf,
  type Webhook,
  type WebhookAttempt,
  type WebhookEvent,
  webhookEvents,
  type WebhookKind,
  webhookKinds,
} from '@conclave/center-api';
import { type Command, Option } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { tableLines, visible } from '../../table.js';
import { type MakeCommand } from '../base/define-command.js';
import { type ConfigSession } from '../base/session.js';
import { type CredentialFlags, readWebhookCredentials } from './webhook-credentials.js';

interface AddFlags extends CredentialFlags {
  readonly kind?: WebhookKind;
  readonly envs?: readonly string[];
  readonly apps?: readonly string[];
  readonly events?: readonly WebhookEvent[];
}

/** `conclave config webhook`. */
export function addWebhookCommands(config: Command, make: MakeCommand): void {
  const group = config.command('webhook').description('manage webhooks; requires the root role');
  make('list', 'list webhooks and their delivery state', list, group);
  make('add', 'create a webhook; a generic one prints its signing secret once', add, group)
    .argument('<name>', 'webhook name')
    .argument('<url>', "the receiver's http or https URL; - reads it from the first line of stdin")
    .addOption(
      new Option('--kind <kind>', "message format (default: the URL's chat service, or generic)").choices(
        webhookKinds,
      ),
    )
    .option('--signing-secret-stdin', "read a DingTalk or Feishu bot's signing secret from a line of stdin")
    .option('--authorization-stdin', "read the Authorization header's value from the last line of stdin")
    .option('--envs <names>', 'comma-separated environments (default: all)', collect)
    .option('--apps <names>', 'comma-separated apps (default: all)', collect)
    .option(
      '--events <names>',
      `comma-separated events (default: all): ${webhookEvents.join(', ')}`,
      collect,
    );
  make('test', 'send a test message; exits with 1 if it is not delivered', test, group).argument(
    '<name>',
    'webhook name',
  );
  make('delete', 'delete a webhook and its waiting events', remove, group).argument('<name>', 'webhook name');
}

/** An empty name is kept, so that an unset shell variable is rejected and does not select everything. */
function collect(names: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, ...names.split(',').map((name) => name.trim())];
}

async function add(
  session: ConfigSession,
  name: string,
  url: string,
  { kind, envs, apps, events, ...flags }: AddFlags,
): Promise<void> {
  const credentials = await readWebhookCredentials(session.terminal, url, flags);
  const service = chatServiceOf(credentials.url);
  if (kind === undefined && service?.isCertain === false)
    throw new UsageError(
      `this URL may belong to a ${service.kind} chat, which cannot show generic messages; nothing was changed; pass --kind ${service.kind} or --kind generic`,
    );
  const created = await session.center.webhooks.create({
    name,
    kind,
    ...credentials,
    envs,
    apps,
    events,
  });
  session.show(created, () =>
    created.secret !== ''
      ? [
          `webhook ${name} created; store its signing secret now, because it is not shown again:`,
          created.secret,
        ]
      : [
          `webhook ${name} created for ${created.kind}; send a test message: conclave config webhook test ${name}`,
        ],
  );
}

function warnAboutKind({ terminal }: ConfigSession, name: string, suggested: WebhookKind): void {
  terminal.tell(
    `warning: webhook ${name} sends generic messages, which ${suggested} cannot show; if its URL is a chat's, delete it and add it again with --kind ${suggested}`,
  );
}

async function list(session: ConfigSession): Promise<void> {
  const webhooks = await session.center.webhooks.list();
  const header = ['NAME', 'STATE', 'DELIVERED', 'DROPPED', 'LAST ATTEMPT', 'ENVS', 'APPS', 'EVENTS', 'URL'];
  session.show(webhooks, () =>
    webhooks.length === 0
      ? ['no webhooks; create one: conclave config webhook add NAME URL']
      : tableLines(header, webhooks.map(rowOf)),
  );
  for (const { name, suggestedKind } of webhooks)
    if (suggestedKind !== undefined) warnAboutKind(session, name, suggestedKind);
  for (const { name } of webhooks.filter(({ delivery }) => delivery.isStopped === true))
    session.terminal.tell(
      `warning: webhook ${name} received HTTP 410, so its events are dropped until a test succeeds; fix the receiver and run: conclave config webhook test ${name}`,
    );
}

function rowOf(webhook: Webhook): readonly string[] {
  const { name, envs, apps, events, delivery } = webhook;
  const { state, delivered, dropped, lastAttempt: last } = delivery;
  const attempt = last === undefined ? '-' : `${resultOf(last)} at ${new Date(last.at).toISOString()}`;
  const filters = [envs, apps, events].map((names) => names.join(',') || '*');
  return [name, state, String(delivered), String(dropped), attempt, ...filters, receiverOf(webhook)];
}

function receiverOf({ url, kind, suggestedKind, hasAuthorization = false }: Webhook): string {
  if (suggestedKind !== undefined) return `${url}/... (generic)`;
  return kind === undefined ? url : `${url}/... (${kind}${hasAuthorization ? ', authorization' : ''})`;
}

function resultOf(attempt: WebhookAttempt): string {
  return visible(attemptResult(attempt));
}

function adviceOn({ error, serviceCode }: WebhookAttempt): string {
  if (serviceCode !== undefined)
    return "the chat service rejected it; check the URL, and the bot's signing secret, keywords, allowed addresses and rate limit";
  if (error === 'unexpected-response') return "check that the URL belongs to the webhook's chat service";
  if (error?.startsWith('proxy-'))
    return "check the config center's proxy setting, and that the proxy allows this host and port";
  if (error === 'no-master-key') return "check this center's keyring: conclave config keyring status";
  if (error === 'unreadable-credentials') return 'delete the webhook and add it again';
  return 'the receiver must respond with 2xx, without a redirect';
}

async function test(session: ConfigSession, name: string): Promise<number> {
  const attempt = await session.center.webhooks.test(name);
  session.show(attempt, () => [
    attempt.delivered
      ? `test message delivered: ${resultOf(attempt)}`
      : `test message not delivered: ${resultOf(attempt)}; ${adviceOn(attempt)}`,
  ]);
  return attempt.delivered ? 0 : 1;
}

async function remove(session: ConfigSession, name: string): Promise<void> {
  await session.center.webhooks.delete(name);
  session.show({ webhook: name }, () => [`webhook ${name} deleted`]);
}
