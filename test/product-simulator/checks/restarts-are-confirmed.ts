import { type Progress } from '@conclave/center-api';
import { type Document } from '../model/documents.js';
import { type Commit } from '../model/model.js';
import { type Published } from '../model/published.js';
import { type Values } from '../model/values.js';
import { harmsOf } from '../world/builds.js';
import { nameOf, ownNamespaces } from '../world/cast.js';
import { type Command } from '../world/command.js';
import { type Wrapper } from '../world/wrapper.js';
import { Checker } from './checker.js';

interface Reported {
  readonly release: string;
  readonly gray?: string;
  readonly outcome?: { readonly state: string };
  readonly extends?: Readonly<Record<string, Reported>>;
}

/**
 * Under `conclave run --restart`, a release works only once the command is up with it. A harmful one stops at most one
 * instance, which recovers by itself. Any other reaches all of them.
 */
export class RestartsAreConfirmed extends Checker {
  /** The instance that has stopped a working command for a harmful configuration, by that configuration. */
  private readonly harmed = new Map<string, string>();

  onLaunch(
    { commands, options: { env, app, id } }: Wrapper,
    { harm, values }: Command,
    published: Published,
  ): void {
    if (harm === undefined || commands.at(-2)?.hasBeenUp !== true) return;
    const releases = ownNamespaces(app)
      .flatMap((name) => published.layers(env, name, id))
      .map((name) => published.document(env, name, id))
      .map((document) => `${document?.release} ${Reflect.get(document ?? {}, 'rollout')}`);
    const key = JSON.stringify([values, releases]);
    const first = this.harmed.get(key) ?? id;
    this.harmed.set(key, first);
    if (first !== id)
      this.report('failed-restart-spreads', `${id} restarts with ${harm.value}, as ${first} has`);
  }

  override onCommit({ writes }: Commit): void {
    for (const wrapper of this.world.wrappers) {
      const { env, app, id } = wrapper.options;
      const text = writes.get(this.model.reportKey(env, app, id));
      if (text === undefined) continue;
      const own = Object.entries((JSON.parse(text) as { namespaces: Record<string, Reported> }).namespaces);
      for (const [name, reported] of [
        ...own,
        ...own.flatMap(([, each]) => Object.entries(each.extends ?? {})),
      ])
        if (reported.outcome?.state === 'working') this.checkWorking(wrapper, name, reported);
    }
  }

  override async atEnd(): Promise<void> {
    const alive = this.world.wrappers.filter(({ isAlive }) => isAlive);
    for (const wrapper of alive) this.checkRunning(wrapper);
    for (const env of new Set(alive.map(({ options }) => options.env))) {
      const { result = [] } = await this.world.api.call<Progress[]>('root', 'GET /progress', { env });
      // A first start has nothing to return to, so it keeps a release with which it is not up.
      const neverUp = alive.filter(({ commands }) => !commands.some(({ hasBeenUp }) => hasBeenUp)).length;
      const hasGray = this.model.published.grays.size > 0;
      for (const progress of hasGray ? [] : result) {
        const [harm] = harmsOf(this.model.published.document(env, nameOf(progress))?.values ?? new Map());
        if (harm !== undefined && progress.applied > neverUp)
          this.report(
            'failure-not-counted',
            `${harm.value} counts as applied on ${progress.applied} instances`,
          );
      }
    }
  }

  private checkWorking(
    { commands, options: { env, app, id } }: Wrapper,
    name: string,
    reported: Reported,
  ): void {
    const values = this.documentOf(env, name, id, reported)?.values ?? new Map();
    // Only the first namespace takes precedence with all its values.
    const needed =
      name === ownNamespaces(app)[0] ? stringsOf(values) : harmsOf(values).map(({ value }) => value);
    if (!commands.some((command) => command.hasBeenUp && hasAll(command, needed)))
      this.report(
        'working-without-start',
        `${id} reports that release ${reported.release} of ${name} works, and no command has been up with it`,
      );
  }

  /** Undefined for a gray release that has ended. */
  private documentOf(
    env: string,
    name: string,
    id: string,
    { release, gray }: Reported,
  ): Document | undefined {
    if (gray === undefined)
      return this.model.releases({ env, name }).find((each) => each.release === release);
    const grays = this.model.published.graysOf(id);
    return grays.find(
      ({ location, rollout }) => location === `${env}/${name}` && gray.endsWith(rollout ?? '?'),
    );
  }

  private checkRunning({ commands, isUp, options: { env, app, id } }: Wrapper): void {
    const effective = ownNamespaces(app).map((name) => this.model.published.effective(env, name, id));
    const isHarmful = effective.some((values) => harmsOf(values).length > 0);
    if (!isUp && (!isHarmful || commands.some(({ hasBeenUp }) => hasBeenUp)))
      this.report('restart-not-recovered', `the command of ${id} is not up`);
    else if (!isHarmful && !hasAll(commands.at(-1)!, stringsOf(effective[0])))
      this.report('restart-missing', `${id} has not restarted for the current release`);
  }
}

function stringsOf(values: Values): readonly string[] {
  return [...values.values()].filter((value) => typeof value === 'string');
}

function hasAll({ values }: Command, needed: readonly string[]): boolean {
  return needed.every((value) => values.includes(value));
}
