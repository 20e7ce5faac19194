import { Draws } from './draws.js';
import {
  type ClassName,
  classNames,
  type DocumentName,
  type Namespace,
  namespaces,
  type Scenario,
  type Setup,
  type Start,
  type Step,
  type Values,
} from './scenario.js';

const stepCount = 16;

/** The same seed always gives the same scenario. */
export function generateScenario(seed: number, maxClasses: number = classNames.length): Scenario {
  return new ScenarioGenerator(seed, maxClasses).scenario();
}

class ScenarioGenerator extends Draws {
  private lastId = 10;
  private isOnline = true;
  private isUp = false;
  private unregistered: readonly ClassName[] = [];
  private readonly classes: readonly ClassName[];
  private readonly setup: Setup;

  constructor(seed: number, maxClasses: number) {
    super(seed);
    this.classes = classNames.slice(0, Math.min(maxClasses, this.pick([1, 2, 2, 3, 3])));
    this.setup = {
      classes: Object.fromEntries(this.classes.map((name) => [name, this.pick(['a', 'a', 'b'])])),
      dependents: this.pick<readonly Namespace[]>([[], ['a'], ['b'], namespaces, namespaces]),
      validator: this.pick(['none', 'none', 'sync', 'async']),
      restartOnly: this.pick(['none', 'option', 'property']),
    };
  }

  scenario(): Scenario {
    const steps: Step[] = [this.start()];
    while (steps.length < stepCount) steps.push(this.step());
    if (!this.isOnline) steps.push({ kind: 'recovery' });
    return { setup: this.setup, steps };
  }

  private step(): Step {
    if (!this.isOnline && this.chance(0.3)) {
      this.isOnline = true;
      return { kind: 'recovery' };
    }
    if (this.unregistered.length > 0 && this.chance(0.3))
      return { kind: 'register', classes: this.nextClasses() };
    if (!this.isUp && this.chance(0.15)) {
      this.isUp = true;
      return { kind: 'up' };
    }
    if (this.isOnline && this.chance(0.06)) {
      this.isOnline = false;
      return { kind: 'outage' };
    }
    if (this.chance(0.2)) return this.start();
    if (this.chance(0.2)) return this.override();
    const names = this.documentNames();
    if (this.chance(0.15)) return { kind: 'rollback', names };
    return {
      kind: 'release',
      documents: Object.fromEntries(names.map((name) => [name, this.document(name)])),
    };
  }

  private start(): Start {
    const up = this.pick(['auto', 'manual'] as const);
    this.isUp = up === 'auto';
    this.unregistered = this.classes;
    return {
      kind: 'start',
      host: this.pick(['client', 'client', 'script', 'nest']),
      up,
      cache: this.chance(0.12) ? 'lost' : 'kept',
      classes: this.nextClasses(),
    };
  }

  private nextClasses(): readonly ClassName[] {
    const first = this.pick(this.unregistered);
    const chosen = [first, ...this.unregistered.filter((name) => name !== first && this.chance(0.4))];
    this.unregistered = this.unregistered.filter((name) => !chosen.includes(name));
    return chosen;
  }

  private documentNames(): readonly DocumentName[] {
    const choices: DocumentName[][] = [['a'], ['a'], ['a'], ['b'], ['a', 'b'], ['a', 'b']];
    if (this.setup.dependents.length > 0)
      choices.push(['base'], ['base'], ['base', this.pick(namespaces)], ['base', 'a', 'b']);
    return this.pick(choices);
  }

  private document(name: DocumentName): Values {
    const id = ++this.lastId;
    return {
      [name === 'base' ? 'baseId' : 'id']: id,
      ...(this.chance(0.5) ? { port: id } : {}),
      ...(this.chance(0.2) ? { [this.checkedKey()]: id } : {}),
      ...(this.chance(0.33) ? { [this.checkedKey()]: -id } : {}),
    };
  }

  /** A positive value can correct a rejected release. */
  private override(): Step {
    const id = ++this.lastId;
    const values = this.chance(0.25) ? {} : { [this.checkedKey()]: this.chance(0.2) ? -id : id };
    return { kind: 'override', namespace: this.pick(['a', 'a', 'b']), values };
  }

  private checkedKey(): keyof Values {
    return this.pick<keyof Values>(this.setup.validator === 'none' ? this.classes : [...this.classes, 'v']);
  }
}
