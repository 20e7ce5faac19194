import { type ModulesContainer } from '@nestjs/core';
import { type WorkRecorder } from '../../base/request-source.js';
import { type ConfigInternals, internalsOf } from '../../config/config-internals.js';
import { type Connections } from '../module/connections.js';
import { type BullExplorer, countJobs } from './bullmq-jobs.js';
import { countResolvers, type ResolversExplorer } from './graphql-resolvers.js';
import { countMessages, onMicroservice } from './message-handlers.js';

/** Counts an application's work other than HTTP requests. It imports none of the libraries that do this work. */
export class WorkCounting {
  private readonly observed = new WeakSet<object>();
  private recorder: WorkRecorder | undefined;

  constructor(
    private readonly modules: ModulesContainer,
    private readonly connections: Connections,
  ) {
    onMicroservice(modules, (creator) => {
      if (this.shouldObserve(creator)) countMessages(creator, this.record);
    });
  }

  /** The init hooks create the workers and resolvers. */
  beforeInit(): void {
    for (const explorer of this.providersWith<BullExplorer>('registerWorkers', 'handleProcessor'))
      if (this.shouldObserve(explorer)) countJobs(explorer, this.record);
    for (const explorer of this.providersWith<ResolversExplorer>('filterResolvers', 'createContextCallback'))
      if (this.shouldObserve(explorer)) countResolvers(explorer, this.record);
  }

  /** The clients of a process share their counts, so only one of them records. */
  private readonly record: WorkRecorder['record'] = (kind, name, hasFailed) => {
    this.recorder ??= this.clients().find(({ isCounting }) => isCounting())?.work;
    this.recorder?.record(kind, name, hasFailed);
  };

  /** True once for each subject, because Nest can call the hooks twice. */
  private shouldObserve(subject: object): boolean {
    if (this.observed.has(subject)) return false;
    this.observed.add(subject);
    return this.clients().some(({ mayCount }) => mayCount);
  }

  private clients(): readonly ConfigInternals[] {
    return this.connections.all().flatMap(({ client }) => internalsOf(client.config) ?? []);
  }

  /** It looks at the members of classes, because a bundler can rename a class, and an instance can be a proxy. */
  private providersWith<T>(...members: readonly string[]): readonly T[] {
    return [...this.modules.values()]
      .flatMap(({ providers }) => [...providers.values()])
      .filter(({ metatype }) => members.every((member) => member in Object(metatype?.prototype)))
      .flatMap(({ instance }) => (instance as T | null | undefined) ?? []);
  }
}
