import { type RolloutRow } from '../model/model.js';
import { type Published } from '../model/published.js';
import { type Difference, differences } from '../model/values.js';
import { nameOf } from '../world/cast.js';
import { type Instance, type InstanceEvent } from '../world/instance.js';
import { type Edit } from './edits.js';

/** Three failed health checks and their report take up to this long. */
const detectionMs = 10_000;

/** What the simulator has seen of one rollout, independently of the center's assessment. */
export class RolloutRecord {
  readonly names: readonly string[];
  step = 0;
  stepStartedAt: number;
  cohort: readonly string[] = [];
  /** When each canary was selected. */
  readonly joinedAt = new Map<string, number>();
  /** The first harm that a canary suffered from the rollout's values within the bake. */
  harm: { readonly instance: string; readonly kind: string } | undefined;
  /** The apps with a canary that failed for any reason. */
  readonly troubledApps = new Set<string>();
  /** The draft edits since its start. */
  readonly edits: Edit[] = [];
  /** True after a user has resumed it. */
  isDecided = false;
  private readonly values: ReadonlySet<unknown>;

  /** @param proposed the state after a promotion. */
  constructor(
    readonly row: RolloutRow,
    readonly startedAt: number,
    private readonly base: Published,
    private readonly proposed: Published,
    readonly acknowledged: readonly string[],
  ) {
    this.names = row.documents.map(nameOf);
    this.stepStartedAt = startedAt;
    this.values = new Set(this.changes().map(({ after }) => after));
  }

  changes(): readonly (Difference & { readonly name: string })[] {
    return this.names.flatMap((name) => {
      const [before, after] = [this.base, this.proposed].map(
        (state) => state.document(this.row.env, name)?.values ?? new Map(),
      );
      return differences(before, after).map((difference) => ({ ...difference, name }));
    });
  }

  onCanary({ options: { id, app }, startedAt }: Instance, event: InstanceEvent): void {
    if (event.kind === 'values') return;
    // A deployment stops each old instance once, which says nothing about the rollout's values.
    if (event.kind !== 'stop' || startedAt >= this.startedAt) this.troubledApps.add(app);
    if (event.kind !== 'harmed' || !this.values.has(event.harm.value)) return;
    const { kind, delayMs } = event.harm;
    if (delayMs + (kind === 'unhealthy' ? detectionMs : 0) < this.row.plan.bakeMs)
      this.harm ??= { instance: id, kind };
  }
}
