import { type Webhook, type WebhookAttempt, type WebhookEvent, webhookEvents } from '@conclave/center-api';
import { type Command } from 'commander';
import { tableLines, visible } from '../table.js';
import { type MakeCommand } from './config-command.js';
import { type ConfigSession } from './session.js';

interface FilterFlags {
  readonly envs?: readonly string[];
  readonly apps?: readonly string[];
  readonly events?: readonly WebhookEvent[];
}

/** `conclave config webhook`. */
export function addWebhookCommands(config: Command, make: MakeCommand): void {
  const group = config.command('webhook').description('manage webhooks; requires the root role');
  make('list', 'list webhooks and their delivery state', list, group);
  make('add', 'create a webhook, and print its signing secret once', add, group)
    .argument('<name>', 'webhook name')
    .argument('<url>', "the receiver's http or https URL")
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
  { envs, apps, events }: FilterFlags,
): Promise<void> {
  const created = await session.center.webhooks.create({ name, url, envs, apps, events });
  session.show(created, () => [
    `webhook ${name} created; store its signing secret now, because it is not shown again:`,
    created.secret,
  ]);
}

async function list(session: ConfigSession): Promise<void> {
  const webhooks = await session.center.webhooks.list();
  const header = ['NAME', 'STATE', 'DELIVERED', 'DROPPED', 'LAST ATTEMPT', 'ENVS', 'APPS', 'EVENTS', 'URL'];
  session.show(webhooks, () =>
    webhooks.length === 0
      ? ['no webhooks; create one: conclave config webhook add NAME URL']
      : tableLines(header, webhooks.map(rowOf)),
  );
}

function rowOf({ name, url, envs, apps, events, delivery }: Webhook): readonly string[] {
  const { state, delivered, dropped, lastAttempt: last } = delivery;
  const attempt = last === undefined ? '-' : `${resultOf(last)} at ${new Date(last.at).toISOString()}`;
  const filters = [envs, apps, events].map((names) => names.join(',') || '*');
  return [name, state, String(delivered), String(dropped), attempt, ...filters, url];
}

function resultOf({ status, error = '' }: WebhookAttempt): string {
  return status === undefined ? visible(error) : `HTTP ${status}`;
}

async function test(session: ConfigSession, name: string): Promise<number> {
  const attempt = await session.center.webhooks.test(name);
  session.show(attempt, () => [
    attempt.delivered
      ? `test message delivered: ${resultOf(attempt)}`
      : `test message not delivered: ${resultOf(attempt)}; the receiver must respond with 2xx, without a redirect`,
  ]);
  return attempt.delivered ? 0 : 1;
}

async function remove(session: ConfigSession, name: string): Promise<void> {
  await session.center.webhooks.delete(name);
  session.show({ webhook: name }, () => [`webhook ${name} deleted`]);
}
