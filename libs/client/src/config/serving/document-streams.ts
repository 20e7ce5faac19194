import { distinctUntilChanged, EMPTY, filter, finalize, map, merge, type Observable, of } from 'rxjs';
import { type ClassRefs } from './class-refs.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type ViewChange } from '../admitting/release-admission.js';
import { type Declarations } from './declarations.js';
import { type DocumentView, type NamespaceStatus } from '../model/document-view.js';
import { type FreezeWatch } from '../admitting/freeze-watch.js';
import { namespaceName } from '../model/config-options.js';
import { type Outcomes } from './outcomes.js';
import { sameStatuses, sameViews } from './snapshot-equality.js';
import { type StartupValues } from './startup-values.js';
import { type RequestedNamespace } from '../admitting/admission-state.js';
import { type Consumers } from './consumers.js';

export interface StreamDependencies {
  readonly reader: ConfigReader;
  readonly freezes: FreezeWatch;
  /** The views that were delivered to the config classes. */
  readonly changes$: Observable<ViewChange>;
  readonly classes: ClassRefs;
  readonly declarations: Declarations;
  readonly startup: StartupValues;
  readonly consumers: Consumers;
  readonly outcomes: Outcomes;
}

/** The documents and statuses of a reader as observables. Call a method once for each subscription. */
export class DocumentStreams {
  constructor(private readonly context: StreamDependencies) {}

  status$(): Observable<ReadonlyMap<string, NamespaceStatus>> {
    const { reader, freezes, outcomes } = this.context;
    const completed = ([name, status]: [string, NamespaceStatus]): [string, NamespaceStatus] => {
      const failure = outcomes.failure(namespaceName(reader.settings, name));
      const freshness = freezes.freshness(status.freshness);
      return [name, { ...status, freshness, ...(failure === undefined ? {} : { failure }) }];
    };
    return merge(this.statusChanges(), outcomes.changes$).pipe(
      map(() => new Map([...reader.statuses()].map(completed))),
      distinctUntilChanged(sameStatuses),
    );
  }

  document$(namespace: string): Observable<DocumentView> {
    const { reader, changes$ } = this.context;
    const name = this.request(namespace);
    const view = reader.requested(name)?.view;
    const later$ = changes$.pipe(
      map((change) => change.views.get(name)),
      filter((changed) => changed !== undefined),
    );
    return this.served(name, merge(view === undefined ? EMPTY : of(view), later$));
  }

  current$(namespace: string): Observable<DocumentView> {
    const { reader, changes$, classes } = this.context;
    const name = this.request(namespace);
    const accepted$ = merge(changes$, classes.starts$, of(undefined)).pipe(
      map(() => classes.accepted(reader.requested(name))),
      filter((view) => view !== undefined),
      distinctUntilChanged(),
    );
    return this.served(name, accepted$);
  }

  snapshot$(): Observable<ReadonlyMap<string, DocumentView>> {
    const { reader, changes$, consumers } = this.context;
    return merge(of(undefined), changes$, reader.news$).pipe(
      filter(() => reader.asked.length > 0 && reader.asked.every((each) => reader.isSettled(each))),
      map(() => this.viewsOf(reader.asked)),
      distinctUntilChanged(sameViews),
      finalize(consumers.open()),
    );
  }

  /** Emits while the store has confirmed all requested namespaces. */
  live$(): Observable<unknown> {
    const { reader, freezes } = this.context;
    // A watch is live while its first state still waits for its document or its bases.
    const isLive = ({ watch: { freshness, live }, view, isValidating }: RequestedNamespace): boolean =>
      live !== undefined &&
      freshness !== undefined &&
      freezes.freshness(freshness).kind === 'live' &&
      !(isValidating && view?.freshness.kind !== 'live');
    return this.statusChanges().pipe(filter(() => !reader.isBehind && reader.asked.every(isLive)));
  }

  private request(namespace: string): string {
    const { reader, declarations } = this.context;
    const name = reader.ask(namespace);
    declarations.addOpaque(name, reader.settings.wiring.command?.variables);
    return name;
  }

  private served(name: string, released$: Observable<DocumentView>): Observable<DocumentView> {
    const { startup, consumers } = this.context;
    return released$.pipe(
      map((released) => startup.effective(name, released)),
      finalize(consumers.open(name)),
    );
  }

  /** Also emits on subscription. */
  private statusChanges(): Observable<unknown> {
    return merge(of(undefined), this.context.reader.news$, this.context.freezes.changes$);
  }

  private viewsOf(asked: readonly RequestedNamespace[]): ReadonlyMap<string, DocumentView> {
    const views = asked.flatMap(({ name, view }) =>
      view === undefined ? [] : this.context.startup.effective(name, view),
    );
    return new Map(views.map((view) => [view.namespace, view]));
  }
}
