import {
  acceptsSigningSecret,
  CenterError,
  chatServiceOf,
  type CreatedWebhook,
  type CreateWebhook,
  type WaitingEvents,
  type Webhook,
  type WebhookAttempt,
  type WebhookDelivery,
  type WebhookKind,
} from '@conclave/center-api';
import { compare, type Entry, op } from '@conclave/client';
import { checkedName } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { changedSettings } from '../../platform/audit-log/changed-settings.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { CredentialCipher } from './credential-cipher.js';
import { messageOf } from './payload.js';
import { goneStatus } from './retry-policy.js';
import { newSecret } from './signature.js';
import { WaitingEventCounter } from './waiting-events.js';
import {
  type Credentials,
  decodeProgress,
  decodeWebhook,
  encodeWebhook,
  isEncrypted,
  progressRoot,
  webhookRoot,
  type WebhookRow,
  type WebhookSettings,
} from './webhook-rows.js';
import { WebhookSender } from './webhook-sender.js';
import { urlProblem } from './webhook-url.js';

const webhooksMax = 200;
const idle: WebhookDelivery = { state: 'idle', delivered: 0, dropped: 0 };

/** Manages webhooks, for root only. */
@Injectable()
export class WebhookService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly sender: WebhookSender,
    private readonly clock: CenterClock,
    private readonly catalogue: Catalogue,
    private readonly random: CenterRandom,
    private readonly cipher: CredentialCipher,
    private readonly waiting: WaitingEventCounter,
  ) {}

  async list(
    principal: Principal,
    { countsWaiting = false }: { readonly countsWaiting?: boolean } = {},
  ): Promise<readonly Webhook[]> {
    principal.checkAdministrator();
    const { entries, revision } = await this.client.kv.range(webhookRoot, { prefix: true });
    const progress = await this.client.kv.range(progressRoot, { prefix: true, revision });
    const byKey = new Map(progress.entries.map((entry) => [entry.key, entry]));
    const rows = entries.flatMap(({ text }) => decodeWebhook(text) ?? []);
    return Promise.all(
      rows.map(async (row) => {
        const stored = byKey.get(progressRoot + row.name);
        const waiting = countsWaiting ? await this.waitingOf(row, stored) : undefined;
        return viewOf(row, { ...deliveryOf(row, stored), ...(waiting && { waiting }) });
      }),
    );
  }

  async create(principal: Principal, webhook: CreateWebhook): Promise<CreatedWebhook> {
    principal.checkAdministrator();
    const kind = kindOf(webhook);
    const credentials = this.credentialsOf(kind, webhook);
    const row = await this.newRow(kind, await this.settingsOf(webhook), credentials);
    const { name, url } = webhook;
    const secret = kind === 'generic' ? credentials.secret : '';
    const revision = await this.writer.commit(
      [compare.createRevision(webhookRoot + name).equals(0n)],
      [
        op.put(webhookRoot + name, encodeWebhook(row)),
        op.delete(progressRoot + name),
        // The path and the query can contain a token.
        audited(principal.actor, {
          action: 'webhook-created',
          subject: name,
          detail: new URL(url).origin,
          settings: changedSettings(undefined, row),
        }),
      ],
    );
    if (revision !== undefined) return { ...viewOf(row, idle), secret };
    const message = `webhook ${name} already exists; nothing was changed; choose another name or delete it first`;
    throw new CenterError({ code: 'already-exists', field: 'name', message });
  }

  async test(principal: Principal, name: string): Promise<WebhookAttempt> {
    principal.checkAdministrator();
    const { kv } = this.client;
    const entry = await kv.get(webhookRoot + name);
    const row = entry === null ? undefined : decodeWebhook(entry.text);
    if (entry === null || row === undefined) throw notFound(name);
    await this.writer.record(principal.actor, { action: 'webhook-tested', subject: name });
    const timestamp = new Date(this.clock.wall()).toISOString();
    const data = { namespaces: [], by: principal.actor };
    const attempt = await this.sender.send(
      row,
      messageOf(row, this.random.bytes(16).toString('hex'), { type: 'webhook.test', timestamp, data }),
    );
    const { state, lastAttempt } = deliveryOf(row, (await kv.get(progressRoot + name)) ?? undefined);
    if (attempt.delivered && (state === 'retrying' || state === 'failed')) {
      // A new revision of the row makes the driver retry now, and clears the state `failed`.
      const isUnchanged = compare.modRevision(entry.key).equals(entry.modRevision);
      await this.writer.commit(
        [isUnchanged],
        [op.put(entry.key, encodeWebhook({ ...row, recoveredFrom: lastAttempt?.at }))],
      );
    }
    return attempt;
  }

  async delete(principal: Principal, name: string): Promise<void> {
    principal.checkAdministrator();
    const revision = await this.writer.commit(
      [compare.createRevision(webhookRoot + name).greaterThan(0n)],
      [
        op.delete(webhookRoot + name),
        op.delete(progressRoot + name),
        audited(principal.actor, { action: 'webhook-deleted', subject: name }),
      ],
    );
    if (revision === undefined) throw notFound(name);
  }

  private async waitingOf(row: WebhookRow, stored: Entry | undefined): Promise<WaitingEvents | undefined> {
    const progress = stored && decodeProgress(stored.text);
    if (progress?.retry === undefined || progress.lastAttempt === undefined) return undefined;
    return this.waiting.count(row, progress.cursor, progress.lastAttempt.at);
  }

  private async newRow(
    kind: WebhookKind,
    settings: WebhookSettings,
    credentials: Credentials,
  ): Promise<WebhookRow> {
    const { url, secret, authorization } = credentials;
    const hasAuthorization = authorization !== undefined;
    if (kind === 'generic' && !hasAuthorization) return { ...settings, url, secret };
    const row = { ...settings, kind, origin: new URL(url).origin, hasAuthorization };
    return { ...row, credentials: await this.cipher.encrypt(row, credentials) };
  }

  private credentialsOf(kind: WebhookKind, webhook: CreateWebhook): Credentials {
    const problem = urlProblem(webhook.url);
    if (problem !== undefined) throw invalid('url', problem);
    const signingSecret = checkedCredential(webhook, 'signingSecret');
    if (signingSecret !== undefined && !acceptsSigningSecret(kind))
      throw invalid('signingSecret', 'only the kinds dingtalk and feishu accept a signing secret; omit it');
    return {
      url: new URL(webhook.url).href,
      secret: kind === 'generic' ? newSecret(this.random) : (signingSecret ?? ''),
      authorization: checkedCredential(webhook, 'authorization'),
    };
  }

  private async settingsOf({ name, envs, apps, events }: CreateWebhook): Promise<WebhookSettings> {
    checkedName(name, 'name');
    const filter = { envs: [...new Set(envs)], apps: [...new Set(apps)], events: [...new Set(events)] };
    const { kv } = this.client;
    // A misspelled filter would silently match nothing.
    const [knownEnvs, knownApps] = await Promise.all([this.catalogue.envs(), this.catalogue.apps()]);
    for (const env of filter.envs)
      if (!knownEnvs.some((known) => known.name === env))
        throw invalid('envs', `environment ${env} does not exist; check its name`);
    for (const app of filter.apps)
      if (!knownApps.some((known) => known.name === app))
        throw invalid('apps', `app ${app} does not exist; check its name`);
    const { count } = await kv.range(webhookRoot, { prefix: true, countOnly: true });
    if (count >= webhooksMax)
      throw invalid('name', `the limit of ${webhooksMax} webhooks is reached; delete one first`);
    return { name, ...filter, createdAt: this.clock.wall() };
  }
}

/** `generic` is accepted for any URL, because a relay can have a chat service's path. */
function kindOf({ url, kind }: CreateWebhook): WebhookKind {
  const service = chatServiceOf(url);
  if (service?.isCertain !== true) return kind ?? 'generic';
  if (kind === 'generic') return kind;
  if ((kind ?? service.kind) === service.kind) return service.kind;
  throw invalid(
    'kind',
    `this URL belongs to ${service.kind}, which rejects ${kind} messages; correct or omit the kind`,
  );
}

/** An empty value is rejected, because it usually comes from an unset variable. */
function checkedCredential(
  webhook: CreateWebhook,
  field: 'signingSecret' | 'authorization',
): string | undefined {
  const value = webhook[field]?.trim();
  if (value === undefined || /^[ -~]+$/.test(value)) return value;
  throw invalid(field, `${field} must be one non-empty line of ASCII characters; correct or omit it`);
}

function viewOf(row: WebhookRow, delivery: WebhookDelivery): Webhook {
  const { name, envs, apps, events, createdAt } = row;
  const receiver = isEncrypted(row)
    ? { url: row.origin, kind: row.kind, hasAuthorization: row.hasAuthorization }
    : plainReceiverOf(row.url);
  return { name, ...receiver, envs, apps, events, createdAt, delivery };
}

/** A chat service's URL contains its token. */
function plainReceiverOf(url: string): Pick<Webhook, 'url' | 'suggestedKind'> {
  const service = chatServiceOf(url);
  return service === undefined ? { url } : { url: new URL(url).origin, suggestedKind: service.kind };
}

function deliveryOf({ recoveredFrom }: WebhookRow, stored: Entry | undefined): WebhookDelivery {
  const progress = stored && decodeProgress(stored.text);
  if (progress?.lastAttempt === undefined) return idle;
  const { delivered, dropped, lastAttempt, retry } = progress;
  const counts = { delivered, dropped, lastAttempt };
  if (retry !== undefined) return { state: 'retrying', ...counts, nextAttemptAt: retry.at };
  const hasPassedTest = recoveredFrom === lastAttempt.at;
  if (lastAttempt.delivered || hasPassedTest) return { state: 'ok', ...counts };
  return { state: 'failed', ...counts, ...(lastAttempt.status === goneStatus ? { isStopped: true } : {}) };
}

function invalid(field: string, problem: string): CenterError {
  return new CenterError({ code: 'invalid', field, message: `${problem}; nothing was changed` });
}

function notFound(name: string): CenterError {
  const message = `webhook ${name} does not exist; nothing was changed; list the names: conclave config webhook list`;
  return new CenterError({ code: 'not-found', message });
}
