import '../../features/users/users.css';
import './webhooks.css';
import {
  attemptResult,
  type CreatedWebhook,
  type Webhook,
  type WebhookAttempt,
  type WebhookDelivery,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useEffect, useState } from 'react';
import { center, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useAgo } from '../../parts/use-time-text.js';
import { useDenial, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { waitingText } from './waiting-text.js';
import { AddWebhook, RemoveWebhook, SigningSecret } from './webhook-dialogs.js';
import { webhooksQuery } from './webhooks-query.js';

const dots = { idle: 'wait', ok: 'good', retrying: 'warn', failed: 'bad' } as const;
const explainedErrors = ['no-master-key', 'unreadable-credentials', 'unexpected-response'] as const;

export function WebhooksPage(): ReactElement {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const isDenied = useDenial('root') !== undefined;
  const [isAdding, setIsAdding] = useState(false);
  const [created, setCreated] = useState<CreatedWebhook>();
  const [removing, setRemoving] = useState<string>();
  const showSecret = (webhook: CreatedWebhook): void => {
    setIsAdding(false);
    if (webhook.secret !== '') setCreated(webhook);
  };
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('webhooks')}</h1>
          <p>{say('webhooksText')}</p>
        </div>
        <WriteButton className="button primary" needs="root" onClick={() => setIsAdding(true)}>
          {say('webhookAdd')}
        </WriteButton>
      </div>
      {isDenied ? (
        <div className="sheet empty">{say('onlyAdministrators', { name: session?.user ?? '' })}</div>
      ) : (
        <WebhookTable remove={setRemoving} />
      )}
      {isAdding && <AddWebhook onCreated={showSecret} onClose={() => setIsAdding(false)} />}
      {created !== undefined && <SigningSecret webhook={created} onClose={() => setCreated(undefined)} />}
      {removing !== undefined && <RemoveWebhook name={removing} onClose={() => setRemoving(undefined)} />}
    </>
  );
}

interface Actions {
  readonly remove: (name: string) => void;
}

function WebhookTable({ remove }: Actions): ReactElement {
  const { say } = useTexts();
  const enabled = useQuery(read.session()).data?.isAdministrator === true;
  const { data, error, refetch } = useQuery({ ...webhooksQuery(), enabled });
  const failure = <Failure error={error} retry={() => void refetch()} />;
  if (data === undefined) return error === null ? <Skeleton /> : failure;
  return (
    <>
      {failure}
      {data.length === 0 ? (
        <div className="sheet empty">{say('webhooksEmpty')}</div>
      ) : (
        <div className="sheet">
          <table className="users webhooks">
            <thead>
              <tr>
                <th>{say('webhookName')}</th>
                <th>{say('webhookFilter')}</th>
                <th>{say('webhookDelivery')}</th>
                <th>
                  <span className="hidden">{say('usersActions')}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {data.map((webhook) => (
                <WebhookRow key={webhook.name} webhook={webhook} remove={remove} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}

function WebhookRow({ webhook, remove }: Actions & { readonly webhook: Webhook }): ReactElement {
  const { say } = useTexts();
  const { name, url, kind, suggestedKind, hasAuthorization = false, envs, apps, events, delivery } = webhook;
  const test = useWrite({ mutationFn: () => center().webhooks.test(name) });
  // A later delivery that ends otherwise makes the test's result obsolete.
  const { lastAttempt } = delivery;
  const isSuperseded =
    test.data !== undefined &&
    lastAttempt !== undefined &&
    lastAttempt.at > test.data.at &&
    lastAttempt.delivered !== test.data.delivered;
  const { reset } = test;
  useEffect(() => {
    if (isSuperseded) reset();
  }, [isSuperseded, reset]);
  const filters = [
    ['webhookEnvs', envs],
    ['webhookApps', apps],
    ['webhookEvents', events],
  ] as const;
  return (
    <tr>
      <td>
        <strong>{name}</strong>
        <div className="small dim mono">{(kind ?? suggestedKind) === undefined ? url : `${url}/…`}</div>
        <div className="small dim">
          {say(`webhookKind_${kind ?? 'generic'}`)}
          {hasAuthorization && ` · ${say('webhookAuthorization')}`}
        </div>
        {suggestedKind !== undefined && (
          <div className="small">
            {say('webhookWrongKind', { name: say(`webhookKind_${suggestedKind}`) })}
          </div>
        )}
      </td>
      <td className="small">
        {filters.map(([label, names]) => (
          <div key={label}>
            <span className="dim">{say(label)}</span> {names.join(say('comma')) || say('webhookAll')}
          </div>
        ))}
      </td>
      <td>
        <Delivery delivery={delivery} />
      </td>
      <td>
        <div className="user-actions">
          <WriteButton className="button" data-line disabled={test.isPending} onClick={() => test.mutate()}>
            {say(test.isPending ? 'webhookTesting' : 'webhookTest')}
          </WriteButton>
          <WriteButton className="button" onClick={() => remove(name)}>
            {say('webhookRemove')}
          </WriteButton>
        </div>
        <div role="status" className="small webhook-test">
          {test.data !== undefined &&
            say(test.data.delivered ? 'webhookTestDelivered' : 'webhookTestFailed', {
              result: attemptResult(test.data),
            })}
          {test.data !== undefined && <Advice attempt={test.data} />}
        </div>
        <Failure error={test.error} />
      </td>
    </tr>
  );
}

function Advice({
  attempt: { error, serviceCode },
}: {
  readonly attempt: WebhookAttempt;
}): ReactElement | null {
  const { say } = useTexts();
  const explained = error?.startsWith('proxy-') ? 'proxy' : explainedErrors.find((each) => each === error);
  const cause = serviceCode === undefined ? explained : 'rejected';
  return cause === undefined ? null : <div className="dim">{say(`webhookAdvice_${cause}`)}</div>;
}

function Delivery({ delivery }: { readonly delivery: WebhookDelivery }): ReactElement {
  const { say, language } = useTexts();
  const { state, delivered, dropped, lastAttempt, nextAttemptAt, waiting, isStopped = false } = delivery;
  const attemptedAgo = useAgo(lastAttempt?.at);
  return (
    <>
      <div className="row">
        <span className={`dot ${dots[state]}`} />
        {say(isStopped ? 'webhookStopped' : `webhookState_${state}`)}
      </div>
      {waiting !== undefined && <div className="small">{waitingText(waiting, say)}</div>}
      {isStopped && <div className="small">{say('webhookStoppedText')}</div>}
      {lastAttempt !== undefined && (
        <div className="small dim">
          <div>{say('webhookCounts', { delivered, dropped })}</div>
          <div>
            {say('webhookLastAttempt', {
              time: attemptedAgo,
              result: attemptResult(lastAttempt),
            })}
          </div>
          {state !== 'ok' && <Advice attempt={lastAttempt} />}
          {nextAttemptAt !== undefined && (
            <div>{say('webhookNextAttempt', { time: exact(nextAttemptAt, language) })}</div>
          )}
        </div>
      )}
    </>
  );
}
