import { decodeRelease, parseRef, releaseKey } from '@conclave/config-model';
import { type ProcessIdentity } from '../../base/process-identity.js';
import { type Kv } from '../../kv/kv.js';
import { type CacheNote } from './cache-note.js';
import { type DocumentLayers, documentsOf } from './effective-document.js';
import { type LoadedRelease } from './release-content.js';

/** The documents of one requested namespace: in the store, and in the last run. */
export interface StartChoice {
  readonly current: DocumentLayers;
  readonly ran: DocumentLayers;
}

export interface Failure {
  /** Identifies each choice for which the next start may use the last run. */
  readonly choices: readonly string[];
  /** The process that has done so. */
  readonly usedBy?: Pick<ProcessIdentity, 'pid' | 'startedAt'>;
}

/** A last run that is further behind is no longer a plausible fallback. */
const releasesMax = 50n;
const readMs = 2_000;

/**
 * Lets a start use the last release that ran, after a resource has failed the previous start with the current one.
 *
 * Invariant: one failure allows one such start. So starts alternate, because the old password may have been revoked.
 */
export class FailedStart {
  private choices: readonly string[] = [];
  /** True from the first use of the last run until the application is up. */
  isActive = false;
  /** Set once such a start has succeeded. */
  private used: { readonly choices: readonly string[]; isRenewed: boolean } | undefined;

  constructor(
    private readonly note: CacheNote<Failure>,
    private readonly process: ProcessIdentity,
    private readonly store: { readonly kv: Kv; readonly env: string },
  ) {}

  /** Never rejects. The preload and the application's clients each call it, and get the same result. */
  async load(): Promise<void> {
    const { pid, startedAt } = this.process;
    const { choices, usedBy } = (await this.note.load()) ?? {};
    if (!Array.isArray(choices) || choices.length === 0) return;
    if (usedBy === undefined) await this.note.save({ choices, usedBy: { pid, startedAt } });
    else if (usedBy.pid !== pid || usedBy.startedAt !== startedAt) return;
    this.choices = choices;
  }

  /** The documents to use instead of the current ones. Any later release gets a start of its own. */
  insteadOf(current: DocumentLayers, lastRun: () => DocumentLayers | undefined): DocumentLayers | undefined {
    const ran = this.choices.length === 0 ? undefined : lastRun();
    if (ran === undefined || !this.choices.includes(identityOf({ current, ran }))) return undefined;
    this.isActive = true;
    return ran;
  }

  end(): void {
    if (this.isActive) this.used = { choices: this.choices, isRenewed: false };
    if (this.choices.length > 0) void this.note.save({ choices: [] });
    this.choices = [];
    this.isActive = false;
  }

  /** While the current release fails in the running instance too, the next start need not fail again to find that out. */
  setFailing(isFailing: boolean): void {
    const { used } = this;
    if (used === undefined || used.isRenewed === isFailing) return;
    used.isRenewed = isFailing;
    void this.note.save({ choices: isFailing ? used.choices : [] });
  }

  /** Never rejects. If the store cannot show that no release of the last run was rolled back, it records nothing. */
  async record(all: readonly StartChoice[]): Promise<void> {
    const changed = all.filter(({ current, ran }) => releasesOf(current) !== releasesOf(ran));
    const checks = changed.flatMap(({ current, ran }) =>
      documentsOf(ran).map(({ name, release }) =>
        this.mayReturnTo(
          name,
          release,
          documentsOf(current).find((each) => each.name === name)?.release,
        ).catch(() => false),
      ),
    );
    if ((await Promise.all(checks)).every(Boolean))
      await this.note.save({ choices: changed.map(identityOf) });
  }

  private async mayReturnTo(
    name: string,
    { head }: LoadedRelease,
    current: LoadedRelease | undefined,
  ): Promise<boolean> {
    if (current?.head.sha256 === head.sha256) return true;
    const distance = (current?.head.release ?? 0n) - head.release;
    if (distance <= 0n || distance > releasesMax) return false;
    const { kv, env } = this.store;
    const reads = Array.from({ length: Number(distance) + 1 }, async (_, at) => {
      const row = await kv.get(releaseKey({ env, ...parseRef(name) }, head.release + BigInt(at)), {
        timeoutMs: readMs,
      });
      return row === null ? undefined : decodeRelease(row.text);
    });
    const [ran, ...later] = await Promise.all(reads);
    // The content of an aborted rollout is not in the history.
    if (ran?.sha256 !== head.sha256) return false;
    return later.every(
      (row) => row?.restore === undefined && (row?.restores ?? head.release) >= head.release,
    );
  }
}

function identityOf({ current, ran }: StartChoice): string {
  return `${releasesOf(ran)} to ${releasesOf(current)}`;
}

function releasesOf(layers: DocumentLayers): string {
  return documentsOf(layers)
    .map(({ name, release: { head } }) => `${name} ${head.release} ${head.sha256}`)
    .join();
}
