import {
  declaredLimits,
  type DeclaredNamespace,
  type DeclaredRow,
  declaredRowKey,
  decodeDeclared,
  encodeDeclared,
} from '@conclave/config-model';
import { asConclaveError } from '../../base/error-mapping.js';
import { type Clock } from '../../base/runtime.js';
import { type Kv } from '../../kv/kv.js';
import { compare, op } from '../../kv/operations.js';
import { type ConfigSettings } from '../model/config-options.js';
import { retryFailedMs } from '../receiving/retried-watch.js';
import { combined, type Declarations } from '../serving/declarations.js';
import { restartRulesOf, type RestartSettings } from './restart-rules.js';

type Namespaces = DeclaredRow['namespaces'];

interface Dependencies {
  readonly kv: Kv;
  readonly clock: Clock;
  readonly settings: Pick<ConfigSettings, 'env' | 'app'> & RestartSettings;
  readonly declarations: Declarations;
}

/** An older row is written again, so that retention counts from the last start of its build. */
const refreshMs = 24 * 60 * 60_000;
const attemptsMax = 5;

/** Stores the declared keys of a build. All of its instances share one row, and normally only the first writes. */
export class DeclarationReport {
  private reported: { readonly namespaces: Namespaces; readonly lease: unknown } | undefined;
  /** Set after the store has denied the row: the monotonic time from which a report sends it again. */
  private retryAt: number | undefined;

  constructor(private readonly context: Dependencies) {}

  /**
   * Rejects only with errors that a retry can resolve.
   *
   * @param lease the instance's lease. A new one may mean a restored store, so the row is checked again.
   */
  async write(build: string, lease: unknown, signal: AbortSignal): Promise<void> {
    const { declarations, clock } = this.context;
    const { namespaces } = declarations;
    const isKnown = this.reported?.namespaces === namespaces && this.reported.lease === lease;
    if (namespaces.size === 0 || (isKnown && clock.monotonic() < (this.retryAt ?? Infinity))) return;
    try {
      for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
        if (await this.store(build, namespaces, signal)) break;
      }
      this.retryAt = undefined;
    } catch (error) {
      const { retryable, code } = asConclaveError(error);
      // A hand-made role may allow only the instance's own key. The center then treats its keys as unknown.
      if (signal.aborted || retryable || code === 'maybe-applied') throw error;
      this.retryAt = clock.monotonic() + retryFailedMs;
    }
    this.reported = { namespaces, lease };
  }

  /** Call it when the instance's own row fails too. One grant usually permits both, so they are retried together. */
  retryWithNextReport(): void {
    if (this.retryAt !== undefined) this.retryAt = this.context.clock.monotonic();
  }

  /** @returns false (resolves) when another instance wrote first. */
  private async store(build: string, own: Namespaces, signal: AbortSignal): Promise<boolean> {
    const { kv, clock, settings, declarations } = this.context;
    const key = declaredRowKey(settings.env, settings.app, build);
    const entry = await kv.get(key, { signal });
    const stored = entry === null ? undefined : readable(entry.text);
    // Processes that share a configured build can use different classes, such as a server and its workers.
    const all = new Map(stored?.namespaces);
    for (const [name, declared] of own) {
      const other = all.get(name);
      const restart = restartRulesOf(settings, name, declarations.restartPaths(name), other?.restart);
      all.set(name, { ...combined(declared, other ?? declared), restart });
    }
    const now = Math.round(clock.wall());
    const isFresh = stored !== undefined && Math.abs(now - stored.reportedAt) < refreshMs;
    if (isFresh && fitted(all, stored.reportedAt) === entry?.text) return true;
    const { succeeded } = await kv
      .txn()
      .if(compare.modRevision(key).equals(entry?.modRevision ?? 0n))
      .do(op.put(key, fitted(all, now)))
      .commit({ signal });
    return succeeded;
  }
}

function readable(text: string): DeclaredRow | undefined {
  try {
    return decodeDeclared(text);
  } catch {
    return undefined;
  }
}

/** An oversized report loses its defaults first, and then all keys but the secret ones. */
function fitted(namespaces: Namespaces, reportedAt: number): string {
  const reductions: readonly ((declared: DeclaredNamespace) => DeclaredNamespace)[] = [
    (declared) => declared,
    ({ keys, ...rest }) => ({ keys: keys.map(({ default: _, ...key }) => key), ...rest }),
    ({ keys }) => ({ keys: keys.filter(({ secret }) => secret === true), isOpen: true }),
  ];
  for (const reduce of reductions) {
    const reduced = new Map([...namespaces].map(([name, declared]) => [name, reduce(declared)]));
    const text = encodeDeclared({ reportedAt, namespaces: reduced });
    if (text.length <= declaredLimits.row) return text;
  }
  return encodeDeclared({ reportedAt, namespaces: new Map() });
}
