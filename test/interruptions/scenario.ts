import { Chance } from '../compat/chance.js';
import { type ObservableName, observableNames } from './subscribers/catalog.js';

export const writes = [
  'put',
  'put-invalid',
  'delete',
  'put-many',
  'put-elsewhere',
  'release-main',
  'release-base',
  'publish',
  'join-queues',
  'leave-queues',
  'register',
  'deregister',
] as const;

export type Write = (typeof writes)[number];

/** A step that does not apply has no effect, so every subsequence of a scenario is valid. */
export type Step =
  | { readonly kind: 'write'; readonly write: Write; readonly key: number }
  /** `variant` seeds the choice of options. */
  | {
      readonly kind: 'subscribe';
      readonly name: ObservableName | 'config.whenLive()';
      readonly variant: number;
    }
  | { readonly kind: 'unsubscribe'; readonly index: number }
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'outage'; readonly isSilent: boolean }
  | { readonly kind: 'replace-store'; readonly keepsClusterId: boolean }
  | { readonly kind: 'change-registrations' | 'register-successor' | 'compact' }
  | { readonly kind: 'reset-streams' | 'cut-off-member' | 'deny' | 'expire-tokens' | 'hang-login' | 'heal' };

export interface Scenario {
  readonly seed: number;
  readonly members: 1 | 3;
  readonly hasAuthentication: boolean;
  /** Uses only the faults of `fakeConclave()`, with pauses that make the results independent of latencies. */
  readonly isPortable: boolean;
  readonly steps: readonly Step[];
}

/** Longer than a lease's default TTL, and than a client needs to notice a fault. */
export const longWaitMs = 25_000;

/** Two of these in one client would queue locally, where the model cannot see them. */
const oncePerClient: readonly ObservableName[] = ['lock.hold$()', 'election.participate()'];

export function generateScenario(seed: number): Scenario {
  return new Generator(seed).scenario();
}

/** A scenario has some subscribers, and then episodes: a fault, activity during the fault, and the recovery. */
class Generator {
  private readonly chance: Chance;
  private readonly isPortable: boolean;
  private readonly members: 1 | 3;
  private readonly hasAuthentication: boolean;
  private readonly steps: Step[] = [];
  /** Few names per scenario make subscribers share their watches, and writes hit what they observe. */
  private readonly names: readonly ObservableName[];
  private readonly writes: readonly Write[];

  constructor(private readonly seed: number) {
    const chance = (this.chance = new Chance(Math.imul(seed, 0x9e3779b1)));
    this.isPortable = seed % 3 === 0;
    this.members = !this.isPortable && chance.chance(0.4) ? 3 : 1;
    this.hasAuthentication = !this.isPortable && chance.chance(0.5);
    const withOptions: readonly ObservableName[] = ['watch.events()', 'watch.state()', 'config.value$()'];
    this.names = [...withOptions, ...Array.from({ length: 7 }, () => chance.pick(observableNames))];
    this.writes = [...writes, 'put', ...Array.from({ length: 2 }, () => chance.pick(writes))];
  }

  scenario(): Scenario {
    const { seed, members, hasAuthentication, isPortable, steps, chance } = this;
    if (chance.chance(0.85)) this.write('release-main');
    this.repeat(4, () => this.write());
    if (chance.chance(0.3)) this.subscribe('registration.state$');
    this.repeat(8, () => this.subscribe());
    this.repeat(2 + chance.below(2), () => this.episode());
    return { seed, members, hasAuthentication, isPortable, steps };
  }

  private episode(): void {
    const { chance, steps } = this;
    this.repeat(chance.below(5), () => this.activity());
    this.wait([0, 300, 2_000]);
    this.fault();
    if (!this.isPortable && chance.chance(0.25)) this.fault();
    this.repeat(chance.below(6), () => this.activity());
    if (chance.chance(0.3)) steps.push({ kind: 'change-registrations' });
    if (chance.chance(0.4))
      for (const write of ['release-main', 'release-base', 'release-main'] as const) this.write(write);
    if (chance.chance(0.5)) steps.push({ kind: 'compact' });
    this.wait([0, 300, 2_000, 7_000, longWaitMs]);
    if (chance.chance(0.2)) steps.push({ kind: 'register-successor' });
    if (chance.chance(0.3)) steps.push({ kind: 'subscribe', name: 'config.whenLive()', variant: 0 });
    if (chance.chance(0.2)) this.replaceStore();
    steps.push({ kind: 'heal' });
    this.wait(this.isPortable ? [12_000] : [0, 50, 300, 6_000]);
  }

  private fault(): void {
    const outage: Step = { kind: 'outage', isSilent: this.chance.chance(0.4) };
    const faults: Step[] = [outage, outage, { kind: 'reset-streams' }];
    if (this.members === 3) faults.push({ kind: 'cut-off-member' }, { kind: 'cut-off-member' });
    if (this.hasAuthentication)
      faults.push({ kind: 'deny' }, { kind: 'deny' }, { kind: 'expire-tokens' }, { kind: 'hang-login' });
    this.steps.push(this.chance.pick(faults));
  }

  private replaceStore(): void {
    const { chance, steps } = this;
    if (steps.some(({ kind }) => kind === 'replace-store')) return;
    // Otherwise latencies and retry delays decide which of the last writes a connected client sees.
    if (this.isPortable) steps.push({ kind: 'wait', ms: 2_000 });
    steps.push({ kind: 'replace-store', keepsClusterId: !this.isPortable && chance.chance(0.7) });
    this.repeat(chance.below(5), () => (this.isPortable ? this.write() : this.activity()));
  }

  private activity(): void {
    const { chance, steps } = this;
    const choice = chance.below(10);
    if (choice < 5) this.write();
    else if (choice < 8) this.subscribe();
    else if (choice < 9) steps.push({ kind: 'change-registrations' });
    else steps.push({ kind: 'unsubscribe', index: chance.below(12) });
  }

  private write(write: Write = this.chance.pick(this.writes)): void {
    this.steps.push({ kind: 'write', write, key: this.chance.below(3) });
  }

  private subscribe(name: ObservableName = this.chance.pick(this.names)): void {
    const isRepeated = this.steps.some((step) => step.kind === 'subscribe' && step.name === name);
    if (isRepeated && oncePerClient.includes(name)) return;
    this.steps.push({ kind: 'subscribe', name, variant: this.chance.below(1_000_000) });
    this.wait(this.isPortable ? [200] : [0, 0, 200]);
  }

  private wait(choices: readonly number[]): void {
    const ms = this.chance.pick(choices);
    if (ms > 0) this.steps.push({ kind: 'wait', ms });
  }

  private repeat(count: number, add: () => void): void {
    for (let done = 0; done < count; done += 1) add();
  }
}
