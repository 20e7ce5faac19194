import { type ConfigValue } from '@conclave/config-model';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigChange, type ConfigRef, LiveConfigRef } from '../../config/serving/config-ref.js';
import { type Lifecycle } from '../module/lifecycle.js';

export interface UsedConfigClass {
  /** The name of the connection. */
  readonly name: string;
  readonly configClass: ConfigClassRef<object>;
  readonly ref: ConfigRef<object>;
}

/**
 * The refs of the config classes that `forFeature` names, and the values of the application's own
 * configuration.
 */
export class ConfigRefs {
  private readonly used: UsedConfigClass[] = [];
  /**
   * Reads a value of the application's own configuration, which ranks below the store. Set when ConfigService
   * was found.
   */
  applicationValue: (path: string) => ConfigValue | undefined = () => undefined;

  /** How often each method with @OnConfigChange succeeded and failed. */
  readonly handlers = new Map<string, { ok: number; failed: number }>();

  private readonly early = new Map<ConfigRef<object>, ConfigChange<object>[]>();

  constructor(private readonly lifecycle: Pick<Lifecycle, 'onStart'>) {}

  add(entry: UsedConfigClass): void {
    if (this.find(entry.name, entry.configClass) !== undefined) return;
    this.used.push(entry);
    const { ref } = entry;
    const changes$: typeof ref.changes$ = ref instanceof LiveConfigRef ? ref.unheldChanges$ : ref.changes$;
    const recording = changes$.subscribe((change) => this.early.get(ref)?.push(change));
    this.early.set(ref, []);
    this.lifecycle.onStart(() => {
      recording.unsubscribe();
      this.early.delete(ref);
    });
  }

  /** Constructors can read a ref long before their handlers are bound. Empty once the application has started. */
  changesDuringStartup(ref: ConfigRef<object>): readonly ConfigChange<object>[] {
    return this.early.get(ref) ?? [];
  }

  find(name: string, configClass: ConfigClassRef<object>): ConfigRef<object> | undefined {
    return this.used.find((one) => one.name === name && one.configClass === configClass)?.ref;
  }

  handled(handler: string, isOk: boolean): void {
    const counts = this.handlers.get(handler) ?? { ok: 0, failed: 0 };
    counts[isOk ? 'ok' : 'failed'] += 1;
    this.handlers.set(handler, counts);
  }

  all(): readonly UsedConfigClass[] {
    return this.used;
  }
}
