import { admit } from './admission-rules.js';
import { afterFailedStart, save } from './cache-rules.js';
import { type Releases } from './history.js';
import { type Facts, followedIn, mapFollowed, type State } from './model-state.js';
import { type ClassName, type Namespace, serviceNamespace, type Start, type Values } from './scenario.js';
import { register } from './start-rules.js';

/**
 * Predicts what a process runs. It has several states where the promises permit several outcomes, and the caller
 * removes those that contradict an observation.
 */
export class Model {
  states: readonly State[] = [{ cache: {}, loaded: {}, followed: {} }];
  private isUp = false;
  /** The releases of the current outage. */
  private readonly missed: number[] = [];

  constructor(private readonly facts: Facts) {}

  /** Call this after the release was added to the history. */
  release(): void {
    const { current, newest } = this.facts.history;
    if (this.facts.isOnline) this.advance((state) => this.receive(state, current));
    else this.missed.push(newest);
  }

  override(namespace: Namespace, values: Values): void {
    this.facts.overrides[namespace] = values;
    this.advance((state) => admit(this.facts, state));
  }

  outage(): void {
    this.facts.isOnline = false;
  }

  recovery(): void {
    this.facts.isOnline = true;
    this.states = this.catchUp(this.states, this.missed.splice(0));
    this.release();
  }

  up(): void {
    this.isUp = true;
  }

  start({ host, up, cache, classes }: Start): void {
    this.advance((state) => {
      const loaded = cache === 'kept' ? state.cache : {};
      return [{ cache: loaded, loaded, followed: {} }];
    });
    this.isUp = false;
    // A process that starts during an outage reads only the newest releases afterwards.
    this.missed.length = 0;
    if (host === 'script') this.registerInOrder(classes);
    else this.register(classes, host === 'nest' ? [serviceNamespace] : []);
    this.isUp = up === 'auto';
  }

  /** A process exits when a registration fails. */
  register(classes: readonly ClassName[], others: readonly Namespace[] = []): void {
    const { facts, isUp } = this;
    const namespaces = [
      ...new Set([...others, ...classes.flatMap((name) => facts.setup.classes[name] ?? [])]),
    ];
    this.advance((state) =>
      register(facts, state, { classes, namespaces, isUp }).flatMap(
        (outcome) => outcome ?? afterFailedStart(facts, state, namespaces, classes),
      ),
    );
  }

  private registerInOrder(classes: readonly ClassName[]): void {
    const exited: State[] = [];
    for (const name of classes) {
      this.register([name]);
      exited.push(...this.states.filter((state) => followedIn(state).length === 0));
      this.states = this.states.filter((state) => !exited.includes(state));
    }
    this.states = [...this.states, ...exited];
  }

  /**
   * Each document has its own watch. After an outage, the watches resume in any order, and each can deliver the missed
   * releases one by one, or only their result.
   */
  private catchUp(states: readonly State[], missed: readonly number[]): readonly State[] {
    const { history } = this.facts;
    const later = missed.flatMap((release) => {
      const names = history.names(release);
      const canFollow = (other: number): boolean =>
        other > release || !history.names(other).some((name) => names.includes(name));
      const releases = Object.fromEntries(names.map((name) => [name, release]));
      const received = this.successors(states, (state) => this.receive(state, releases));
      return this.catchUp(received, missed.filter(canFollow));
    });
    return distinct([...states, ...later]);
  }

  private receive(state: State, releases: Releases): readonly State[] {
    const received = mapFollowed(state, (namespace, followed) => {
      const { own, base } = followed.received;
      const layers = this.facts.layersIn({ [namespace]: own, base, ...releases }, namespace);
      return [{ ...followed, received: layers ?? followed.received }];
    });
    return received.flatMap((each) => admit(this.facts, each));
  }

  private advance(next: (state: State) => readonly State[]): void {
    this.states = this.successors(this.states, next);
  }

  private successors(states: readonly State[], next: (state: State) => readonly State[]): readonly State[] {
    return distinct(states.flatMap(next).flatMap((state) => save(this.facts, state)));
  }
}

function distinct(states: readonly State[]): readonly State[] {
  return [...new Map(states.map((state) => [JSON.stringify(state), state])).values()];
}
