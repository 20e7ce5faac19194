import { type StateView } from '@conclave/client';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { map, type Observable, type Subscription } from 'rxjs';
import { Drivers, type DriverTerm } from '../../platform/jobs/drivers.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { AuditFeed } from './audit-feed.js';
import { type DeliveryContext, DeliveryLoop } from './delivery-loop.js';
import { decodeWebhook, webhookRoot, type WebhookRow } from './webhook-rows.js';
import { WebhookSender } from './webhook-sender.js';

type Webhooks = StateView<WebhookRow | undefined>;
/** By key and revision, so that a rewritten row restarts its loop. */
type Loops = Map<string, DeliveryLoop>;

/** Runs one delivery loop per webhook while this center is their elected driver. No loop waits for another. */
@Injectable()
export class WebhookDriver implements OnModuleInit {
  private readonly webhooks$: Observable<Webhooks>;

  constructor(
    private readonly client: StoreClient,
    private readonly drivers: Drivers,
    private readonly sender: WebhookSender,
    private readonly clock: CenterClock,
  ) {
    const codec = { decode: (value: Uint8Array) => decodeWebhook(new TextDecoder().decode(value)) };
    this.webhooks$ = client.watch.state(webhookRoot, { codec });
  }

  onModuleInit(): void {
    const isNeeded$ = this.webhooks$.pipe(map(({ entries }) => entries.size > 0));
    this.drivers.add({ name: 'webhooks', isNeeded$, drive: (term) => this.drive(term) });
  }

  /** After a gap in the feed it returns, and the next term continues from the stored cursors. */
  private async drive({ signal, fence }: DriverTerm): Promise<void> {
    const { client, clock, sender } = this;
    const { revision } = await client.kv.range(webhookRoot, { countOnly: true, signal });
    const context = { client, clock, sender, fence, feed: new AuditFeed(client, revision) };
    const loops: Loops = new Map();
    const ended = new AbortController();
    let watching: Subscription | undefined;
    try {
      await new Promise((resolve, reject) => {
        context.feed.follow(AbortSignal.any([signal, ended.signal])).then(resolve, reject);
        watching = this.webhooks$.subscribe({
          next: (view) => reconcile(loops, view, context, reject),
          error: reject,
        });
      });
    } finally {
      ended.abort();
      watching?.unsubscribe();
      for (const loop of loops.values()) loop.stop();
    }
  }
}

function reconcile(
  loops: Loops,
  { entries }: Webhooks,
  context: DeliveryContext,
  onError: (error: unknown) => void,
): void {
  const wanted = new Map([...entries.values()].map((entry) => [`${entry.key}@${entry.modRevision}`, entry]));
  for (const [id, loop] of loops) {
    if (wanted.has(id)) continue;
    loop.stop();
    loops.delete(id);
  }
  for (const [id, { value: row, modRevision }] of wanted) {
    if (row === undefined || loops.has(id)) continue;
    const loop = new DeliveryLoop(context, row, modRevision);
    loops.set(id, loop);
    loop.run().catch(onError);
  }
}
