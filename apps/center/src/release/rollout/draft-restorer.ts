import { decodeSegment } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { combineLatest, map, type Observable } from 'rxjs';
import { Jobs } from '../../platform/jobs/jobs.js';
import { frozenRoot } from '../../platform/namespace/frozen-keys.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { activeRoot } from './rollout-row.js';
import { RolloutRows } from './rollout-rows.js';

/** Returns the content of aborted rollouts to the drafts. Every center does so, because each step is conditional. */
@Injectable()
export class DraftRestorer implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly jobs: Jobs,
    private readonly rows: LiveRows,
    private readonly rollouts: RolloutRows,
    private readonly frozen: FrozenDrafts,
  ) {}

  onModuleInit(): void {
    this.jobs.add<string>({
      name: 'draft-restore',
      trigger: () => this.ended$(),
      keyOf: (name) => name,
      run: (name) => this.restore(name),
    });
  }

  /** Emits `<env>/<id>` of the ended rollouts with frozen content, and again when a draft, release or deletion changes. */
  private ended$(): Observable<readonly string[]> {
    const frozen$ = this.client.watch.state(frozenRoot, { codec: { decode: () => true } });
    const obstacles = (['drafts', 'config', 'catalogue'] as const).map((family) => this.rows.views$(family));
    return combineLatest([frozen$, this.rollouts.active$, ...obstacles]).pipe(
      map(([frozen, active]) => {
        const names = [...frozen.entries.keys()].map((key) =>
          key.slice(frozenRoot.length, key.lastIndexOf('/')),
        );
        return [...new Set(names)].filter((name) => !active.entries.has(activeRoot + name));
      }),
    );
  }

  private async restore(name: string): Promise<void> {
    const [env = '', id = ''] = name.split('/');
    const stored = await this.rollouts.get({ env: decodeSegment(env), id });
    if (stored !== undefined) await this.frozen.restore(stored.row);
  }
}
