import { type INestApplicationContext } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { type Observable } from 'rxjs';
import { type FakeCenter } from '../../../config/testing/fake-center.js';
import {
  type ConclaveClient,
  configClass,
  type ConfigClassRef,
  type ConfigOptions,
  type ConfigRef,
  type ConfigValidator,
} from '../../../index.js';
import { ConclaveModule } from '../../index.js';
import { connectedTo } from '../connected-to.js';
import {
  type ClassName,
  formatLiveValues,
  formatValues,
  keys,
  type Namespace,
  serviceNamespace,
  type Setup,
  type Start,
  type Values,
} from './scenario.js';

export const overrideFile = '/override.json';

export type Observations = Readonly<Record<string, string>>;

/** One call of a subscriber. */
export interface Notification {
  readonly source: string;
  readonly payload: unknown;
  /** False for the Observables that can announce something that no validated reader gets. */
  readonly isValidated: boolean;
  /** What the payload shows, under the names of the readers that it corresponds to. */
  readonly announced: Observations;
  /** What the readers have returned inside the subscriber. */
  readonly readers: Observations;
}

/** One process of the application under test. It uses only the public API. */
export class Application {
  readonly notifications: Notification[] = [];
  private readonly refs = new Map<ClassName, ConfigRef<Values>>();
  private readonly followed = new Set<Namespace>();
  private readonly emitted: Record<string, string> = {};
  private client: ConclaveClient | undefined;
  private nest: INestApplicationContext | undefined;
  private service: ConfigService | undefined;

  constructor(
    private readonly center: FakeCenter,
    private readonly setup: Setup,
  ) {}

  get hasService(): boolean {
    return this.service !== undefined;
  }

  has(name: ClassName): boolean {
    return this.refs.has(name);
  }

  async start({ host, up, classes }: Start): Promise<void> {
    const restartOnly = this.setup.restartOnly === 'option' ? ['port'] : [];
    const options = { report: true, overrideFile, start: { up }, restartOnly };
    if (host === 'nest') return this.startNest(options, classes);
    this.connect(options);
    if (host === 'client') return this.register(classes);
    for (const name of classes) await this.register([name]);
  }

  /** Subscribes before the classes have values, so that it also sees what a start emits. */
  async register(
    names: readonly ClassName[],
    classes = names.map((name) => this.define(name)),
  ): Promise<void> {
    const { config } = this.client as ConclaveClient;
    const loading = Promise.allSettled(classes.map((each) => config.ref(each)));
    for (const name of names) this.follow(this.setup.classes[name] as Namespace);
    const results = await loading;
    const refs = results.map((result) => {
      if (result.status === 'rejected') throw result.reason;
      return result.value;
    });
    for (const [index, name] of names.entries()) this.addRef(name, refs[index] as ConfigRef<Values>);
  }

  markUp(): void {
    this.client?.markUp();
  }

  async close(): Promise<void> {
    await this.nest?.close();
    await this.client?.close();
  }

  /** What the validated readers return now. */
  readers(): Observations {
    const readers: Record<string, string> = {};
    for (const [name, ref] of this.refs) readers[`class ${name}`] = formatValues(ref.value);
    for (const namespace of this.followed) {
      const view = this.client?.config.current(namespace);
      if (view === undefined) continue;
      readers[`current(${namespace})`] = formatValues(view.tree);
      readers[`current(${namespace}).release`] = view.release;
    }
    const { service } = this;
    if (service !== undefined)
      readers['ConfigService'] = formatValues(Object.fromEntries(keys.map((key) => [key, service.get(key)])));
    return readers;
  }

  /** The readers, and the last emission of each Observable. */
  observe(): Observations {
    return { ...this.readers(), ...this.emitted };
  }

  private async startNest(options: Partial<ConfigOptions>, names: readonly ClassName[]): Promise<void> {
    const classes = names.map((name) => this.define(name));
    const imports = [
      ConfigModule.forRoot({ isGlobal: true, ignoreEnvFile: true }),
      ConclaveModule.forRoot({
        ...connectedTo(this.center, options),
        configService: { namespaces: [serviceNamespace] },
        clientFactory: (all) => this.connect(all),
      }),
      ConclaveModule.forFeature(classes),
    ];
    const ignore = (): void => undefined;
    const logger = { log: ignore, error: ignore, warn: ignore };
    this.nest = await Test.createTestingModule({ imports }).setLogger(logger).compile();
    await this.nest.init();
    const service = this.nest.get<ConfigService>(ConfigService);
    this.service = service;
    this.listen('ConfigService.changes$', service.changes$, true, () => ({}));
    this.follow(serviceNamespace);
    await this.register(names, classes);
  }

  private connect(options: Partial<ConfigOptions>): ConclaveClient {
    this.client = this.center.client(options);
    const validate: ConfigValidator = (documents) =>
      [...documents].flatMap(([name, { tree }]) => (isNegative(tree['v']) ? `${name}: v is negative` : []));
    if (this.setup.validator === 'sync') this.client.config.addValidator(validate);
    if (this.setup.validator === 'async')
      this.client.config.addValidator(async (documents, context) => {
        await new Promise<void>((resolve) => this.center.clock.setTimer(100, resolve));
        return validate(documents, context);
      });
    return this.client;
  }

  private define(name: ClassName): ConfigClassRef<Values> {
    const port = { restartOnly: this.setup.restartOnly === 'property' };
    return configClass<Values>({
      name,
      namespace: this.setup.classes[name] as Namespace,
      properties: { ...Object.fromEntries(keys.map((key) => [key, {}])), port },
      validate: (values) =>
        isNegative(values[name]) ? { violations: [`${name}: negative`] } : { value: values },
    });
  }

  private addRef(name: ClassName, ref: ConfigRef<Values>): void {
    const reader = `class ${name}`;
    this.refs.set(name, ref);
    this.listen(`${reader} changes$`, ref.changes$, true, ({ current }) => ({
      [reader]: formatValues(current),
    }));
    this.listen(`${reader} select`, ref.select(formatValues), true, (values) => ({ [reader]: values }));
  }

  private follow(namespace: Namespace): void {
    if (this.followed.has(namespace)) return;
    this.followed.add(namespace);
    const { config } = this.client as ConclaveClient;
    const current = `current(${namespace})`;
    this.listen(`current$(${namespace})`, config.current$(namespace), true, ({ tree, release }) => {
      this.emitted[`current$(${namespace})`] = formatValues(tree);
      return { [current]: formatValues(tree), [`${current}.release`]: release };
    });
    this.listen(`document$(${namespace})`, config.document$(namespace), false, ({ tree }) => {
      this.emitted[`document$(${namespace})`] = formatLiveValues(tree);
      return { [current]: formatValues(tree) };
    });
    this.listen(`snapshot$(${namespace})`, config.snapshot$(), false, (views) => {
      const view = views.get(namespace);
      if (view === undefined) return {};
      this.emitted[`snapshot$(${namespace})`] = formatLiveValues(view.tree);
      return { [current]: formatValues(view.tree) };
    });
    this.listen(`status$(${namespace})`, config.status$, false, (statuses) => {
      const status = statuses.get(namespace);
      if (status === undefined) return {};
      this.emitted[`status$(${namespace})`] = `${status.state} ${status.release}`;
      return { [`${current}.release`]: status.release };
    });
  }

  private listen<T>(
    source: string,
    observable: Observable<T>,
    isValidated: boolean,
    announce: (payload: T) => Observations,
  ): void {
    observable.subscribe((payload) => {
      const announced = announce(payload);
      this.notifications.push({ source, payload, isValidated, announced, readers: this.readers() });
    });
  }
}

function isNegative(value: unknown): boolean {
  return typeof value === 'number' && value < 0;
}
