import {
  acceptsSigningSecret,
  chatServiceOf,
  type CreatedWebhook,
  type Webhook,
  type WebhookEvent,
  webhookEvents,
  type WebhookKind,
  webhookKinds,
} from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { Ask } from '../../parts/ask.js';
import { Copyable } from '../../parts/copyable.js';
import { type Consequences, DestructiveDialog } from '../../parts/destructive-dialog.js';
import { useTexts } from '../../texts/texts.js';
import { FormDialog } from '../../parts/form-dialog.js';
import { waitingText } from './waiting-text.js';
import { webhooksQuery } from './webhooks-query.js';

interface Closable {
  readonly onClose: () => void;
}

const emptyForm = { name: '', url: '', signingSecret: '', authorization: '', envs: '', apps: '' };

/** The fields with a hint are optional. */
const fields = [
  { field: 'name', label: 'webhookName', hint: undefined, type: 'text' },
  { field: 'url', label: 'webhookUrl', hint: undefined, type: 'text' },
  { field: 'signingSecret', label: 'webhookBotSecret', hint: 'webhookBotSecretHint', type: 'password' },
  {
    field: 'authorization',
    label: 'webhookAuthorization',
    hint: 'webhookAuthorizationHint',
    type: 'password',
  },
  { field: 'envs', label: 'webhookEnvs', hint: 'webhookNamesHint', type: 'text' },
  { field: 'apps', label: 'webhookApps', hint: 'webhookNamesHint', type: 'text' },
] as const;

function namesOf(text: string): readonly string[] {
  return text
    .split(/[,，]/)
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

export function AddWebhook({
  onCreated,
  onClose,
}: Closable & { readonly onCreated: (webhook: CreatedWebhook) => void }): ReactElement {
  const { say } = useTexts();
  const [form, setForm] = useState(emptyForm);
  const [chosenKind, setKind] = useState<WebhookKind>();
  const service = chatServiceOf(form.url);
  const kind = chosenKind ?? service?.kind ?? 'generic';
  const [events, setEvents] = useState<readonly WebhookEvent[]>(webhookEvents);
  const shown = fields.filter(({ field }) => field !== 'signingSecret' || acceptsSigningSecret(kind));
  const create = async (): Promise<void> => {
    const created = await center().webhooks.create({
      name: form.name.trim(),
      url: form.url.trim(),
      kind,
      signingSecret: (acceptsSigningSecret(kind) && form.signingSecret) || undefined,
      authorization: form.authorization || undefined,
      envs: namesOf(form.envs),
      apps: namesOf(form.apps),
      events: events.length === webhookEvents.length ? [] : events,
    });
    onCreated(created);
  };
  return (
    <FormDialog
      title={say('webhookAdd')}
      action={say('webhookAdd')}
      isReady={events.length > 0}
      queryKey="webhooks"
      run={create}
      onClose={onClose}
    >
      <KindChoice kind={kind} set={setKind} />
      {shown.map(({ field, label, hint, type }) => (
        <label key={field}>
          <span className="small dim">{say(label)}</span>
          <input
            className="field"
            type={type}
            required={hint === undefined}
            placeholder={hint && say(hint)}
            // Browsers ignore "off" for passwords, and would fill in the user's own.
            autoComplete={type === 'password' ? 'new-password' : 'off'}
            spellCheck={false}
            value={form[field]}
            onChange={({ target }) => setForm({ ...form, [field]: target.value })}
          />
        </label>
      ))}
      <EventChoice events={events} set={setEvents} />
    </FormDialog>
  );
}

function KindChoice({
  kind,
  set,
}: {
  readonly kind: WebhookKind;
  readonly set: (kind: WebhookKind) => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <label>
      <span className="small dim">{say('webhookKind')}</span>
      <select
        className="field"
        value={kind}
        onChange={({ target }) => set(webhookKinds[target.selectedIndex])}
      >
        {webhookKinds.map((each) => (
          <option key={each} value={each}>
            {say(`webhookKind_${each}`)}
          </option>
        ))}
      </select>
    </label>
  );
}

function EventChoice({
  events,
  set,
}: {
  readonly events: readonly WebhookEvent[];
  readonly set: (events: readonly WebhookEvent[]) => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <fieldset className="webhook-events">
      <legend className="small dim">{say('webhookEvents')}</legend>
      {webhookEvents.map((event) => (
        <label key={event} className="mono">
          <input
            type="checkbox"
            checked={events.includes(event)}
            onChange={({ target }) =>
              set(target.checked ? [...events, event] : events.filter((each) => each !== event))
            }
          />
          {event}
        </label>
      ))}
    </fieldset>
  );
}

export function SigningSecret({
  webhook: { name, secret },
  onClose,
}: Closable & { readonly webhook: CreatedWebhook }): ReactElement {
  const { say } = useTexts();
  return (
    <Ask title={say('webhookSecretTitle', { name })} onClose={onClose}>
      <div className="user-form webhook-secret">
        <p className="dim">{say('webhookSecretText')}</p>
        <Copyable text={secret} />
        <div className="row">
          <button type="button" className="button primary" onClick={onClose}>
            {say('webhookSecretDone')}
          </button>
        </div>
      </div>
    </Ask>
  );
}

export function RemoveWebhook({ name, onClose }: Closable & { readonly name: string }): ReactElement {
  const { say } = useTexts();
  const describe = (webhooks: readonly Webhook[]): Consequences => {
    const delivery = webhooks.find((each) => each.name === name)?.delivery;
    if (delivery === undefined) return { text: <p>{say('webhookGone')}</p>, isObsolete: true };
    const text = (
      <>
        {delivery.waiting !== undefined && <p className="notice">{waitingText(delivery.waiting, say)}</p>}
        <p>{say('webhookRemoveText')}</p>
      </>
    );
    return { text };
  };
  const remove = async (): Promise<void> => {
    await center().webhooks.delete(name);
    await queries.invalidateQueries({ queryKey: ['webhooks'] });
  };
  return (
    <DestructiveDialog
      title={say('webhookRemoveTitle', { name })}
      action={say('webhookRemove')}
      facts={webhooksQuery()}
      describe={describe}
      run={remove}
      onClose={onClose}
    />
  );
}
