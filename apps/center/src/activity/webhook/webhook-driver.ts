import { type StateView } from '@conclave/client';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { from, ignoreElements, map, merge, type Observable, switchMap } from 'rxjs';
import { Changes } from '../../pipeline/changes/changes.js';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, DefectLog, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { AuditFeed } from './audit-feed.js';
import { ChatPacer } from './chat-pacer.js';
import { CredentialCipher } from './credential-cipher.js';
import { type DeliveryContext, DeliveryQueue } from './delivery-queue.js';
import { decodeWebhook, webhookRoot, type WebhookRow } from './webhook-rows.js';
import { WebhookSender } from './webhook-sender.js';

type Webhooks = StateView<WebhookRow | undefined>;
/** By key and revision, so that a rewritten row gets a new queue. */
type Queues = Map<string, DeliveryQueue>;

/** Delivers the webhooks while this center is elected. No webhook waits for another. */
@Injectable()
export class WebhookDriver implements OnModuleInit {
  private readonly webhooks$: Observable<Webhooks>;

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly jobs: Jobs,
    private readonly sender: WebhookSender,
    private readonly clock: CenterClock,
    private readonly changes: Changes,
    private readonly log: DefectLog,
    private readonly cipher: CredentialCipher,
  ) {
    const codec = { decode: (value: Uint8Array) => decodeWebhook(new TextDecoder().decode(value)) };
    this.webhooks$ = client.watch.state(webhookRoot, { codec });
  }

  onModuleInit(): void {
    this.jobs.add<DeliveryQueue>({
      name: 'webhooks',
      electedWhile$: this.webhooks$.pipe(map(({ entries }) => entries.size > 0)),
      trigger: (term) => from(this.contextOf(term)).pipe(switchMap((context) => this.dueQueues$(context))),
      keyOf: ({ row }) => row.name,
      run: (queue) => queue.step(),
    });
  }

  private async contextOf(term: Term): Promise<DeliveryContext> {
    const { client, writer, clock, sender, changes, log } = this;
    const { revision } = await client.kv.range(webhookRoot, { countOnly: true, signal: term.signal });
    const [feed, pacer] = [new AuditFeed(client, revision), new ChatPacer(clock, this.cipher)];
    return { client, writer, clock, sender, changes, log, term, feed, pacer };
  }

  /** A queue that waits to repeat a delivery is not due, whatever arrives meanwhile. */
  private dueQueues$(context: DeliveryContext): Observable<readonly DeliveryQueue[]> {
    const queues: Queues = new Map();
    const { feed, term } = context;
    return merge(
      this.webhooks$.pipe(map((view) => reconcile(queues, view, context))),
      feed.added$.pipe(map(() => [...queues.values()].filter(({ isIdle }) => isIdle))),
      from(feed.follow(term.signal)).pipe(ignoreElements()),
    );
  }
}

/** @returns the new queues. */
function reconcile(
  queues: Queues,
  { entries }: Webhooks,
  context: DeliveryContext,
): readonly DeliveryQueue[] {
  const wanted = new Map([...entries.values()].map((entry) => [`${entry.key}@${entry.modRevision}`, entry]));
  for (const [id, queue] of queues) {
    if (wanted.has(id)) continue;
    queue.stop();
    queues.delete(id);
  }
  return [...wanted].flatMap(([id, { value: row, modRevision }]) => {
    if (row === undefined || queues.has(id)) return [];
    const queue = new DeliveryQueue(context, row, modRevision);
    queues.set(id, queue);
    return [queue];
  });
}
