import { type ModulesContainer } from '@nestjs/core';
import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';
import { type WorkRecorder } from '../../base/request-source.js';
import { type ConfigInternals, internalsOf } from '../../config/config-internals.js';
import { type Connections } from '../module/connections.js';
import { providersOf } from '../module/registrations.js';
import { type BullExplorer, countJobs, jobsNotCounted } from './bullmq-jobs.js';
import { countResolvers, type ResolversExplorer, resolversNotCounted } from './graphql-resolvers.js';
import { checkMicroservice, countMessages, onMicroservice } from './message-handlers.js';

/** A package whose private explorer builds the workers or resolvers. */
interface Library {
  readonly name: string;
  /** Providers of all these classes show that the application uses the package. */
  readonly publicClasses: readonly string[];
  /** The members of the explorer. */
  readonly members: readonly string[];
  readonly consequence: string;
}

const bullmq: Library = {
  name: '@nestjs/bullmq',
  publicClasses: ['BullModule', 'WorkerHost'],
  members: ['registerWorkers', 'handleProcessor'],
  consequence: jobsNotCounted,
};

const graphql: Library = {
  name: '@nestjs/graphql',
  publicClasses: ['GraphQLModule'],
  members: ['filterResolvers', 'createContextCallback'],
  consequence: resolversNotCounted,
};

/** Counts an application's work other than HTTP requests. It imports none of the libraries that do this work. */
export class WorkCounting {
  private readonly observed = new WeakSet<object>();
  private recorder: WorkRecorder | undefined;

  constructor(
    private readonly modules: ModulesContainer,
    private readonly connections: Connections,
  ) {
    connections.onConnection(() => {
      if (!this.mayCount()) return;
      onMicroservice(modules, (creator) => {
        if (this.isNew(creator)) countMessages(creator, this.record);
      });
    });
  }

  /** Call it before the microservices listen. */
  checkMicroservices(microservices: readonly object[]): void {
    if (this.mayCount()) for (const microservice of microservices) checkMicroservice(microservice);
  }

  /** The init hooks create the workers and resolvers. */
  beforeInit(): void {
    if (!this.mayCount()) return;
    for (const explorer of this.explorersOf<BullExplorer>(bullmq)) countJobs(explorer, this.record);
    for (const explorer of this.explorersOf<ResolversExplorer>(graphql))
      countResolvers(explorer, this.record);
  }

  /** The clients of a process share their counts, so only one of them records. */
  private readonly record: WorkRecorder['record'] = (kind, name, result) => {
    this.recorder ??= this.clients().find(({ isCounting }) => isCounting())?.work;
    this.recorder?.record(kind, name, result);
  };

  /** True once for each subject, because Nest can call the hooks twice. */
  private isNew(subject: object): boolean {
    if (this.observed.has(subject)) return false;
    this.observed.add(subject);
    return true;
  }

  private mayCount(): boolean {
    return this.clients().some(({ mayCount }) => mayCount);
  }

  private clients(): readonly ConfigInternals[] {
    return this.connections.all().flatMap(({ client }) => internalsOf(client.config) ?? []);
  }

  /** It looks at the members of classes, because a bundler can rename a class, and an instance can be a proxy. */
  private explorersOf<T extends object>({
    name,
    publicClasses,
    members,
    consequence,
  }: Library): readonly T[] {
    const providers = providersOf(this.modules);
    const explorers = providers.filter(
      ({ metatype }) => missingMembers(metatype?.prototype, ...members).length === 0,
    );
    const isProvided = (className: string): boolean =>
      providers.some(({ metatype }) => isOrExtends(metatype, className));
    if (explorers.length === 0 && publicClasses.every(isProvided))
      checkPrivateParts(name, members, consequence);
    return explorers
      .flatMap(({ instance }) => (instance as T | null | undefined) ?? [])
      .filter((explorer) => this.isNew(explorer));
  }
}

function isOrExtends(type: unknown, className: string): boolean {
  if (typeof type !== 'function') return false;
  return type.name === className || isOrExtends(Object.getPrototypeOf(type), className);
}
