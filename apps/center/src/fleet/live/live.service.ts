import { type LiveEvent, type Scope } from '@conclave/center-api';
import {
  formatRef,
  type InstanceRow,
  type NamespaceRow,
  parseRef,
  type TrialRow,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { merge, mergeMap, type Observable, pairwise, skip, withLatestFrom } from 'rxjs';
import { type Principal } from '../../platform/access/principal.js';
import { type LiveRow, LiveRows, rowFamilies } from '../../platform/store/live-rows.js';
import { PublicNamespaces, type PublicRefs } from '../../platform/store/public-namespaces.js';
import { FleetRows } from '../instance/fleet-rows.js';
import { VerdictRows } from '../verdict/verdict-rows.js';

/** More changes than this at once are reported as one, about everything of their kind. */
const singleMax = 20;

/** Notifies open pages of changes, without any values. */
@Injectable()
export class LiveService {
  constructor(
    private readonly rows: LiveRows,
    private readonly publics: PublicNamespaces,
    private readonly fleet: FleetRows,
    private readonly verdicts: VerdictRows,
  ) {}

  /** Emits the changes in an environment that the principal can view, from now on. */
  events(principal: Principal, env: string): Observable<LiveEvent> {
    principal.checkAnyRole();
    const changes = rowFamilies.map((family) =>
      this.rows.views$(family).pipe(
        pairwise(),
        withLatestFrom(this.rows.views$('catalogue')),
        mergeMap(([[before, after], catalogue]) => {
          // A deleted row is only in the earlier view.
          const rows = [...after.changed].flatMap((key) =>
            [before, after].flatMap(({ entries }) => entries.get(key)?.value ?? []),
          );
          const publics = this.publics.of(catalogue);
          const eventsOf = (row: LiveRow): LiveEvent | undefined =>
            eventOf(principal, env, row) ??
            (principal.may('viewer', { env }) ? publicEventOf(publics, env, row) : undefined);
          return condensed(rows.flatMap((row) => eventsOf(row) ?? []));
        }),
      ),
    );
    return merge(...changes, this.journalEvents(principal, env), this.verdictEvents(principal, env));
  }

  /** A new row comes with its release, which has an event already. */
  private verdictEvents(principal: Principal, env: string): Observable<LiveEvent> {
    return this.verdicts.open$.pipe(
      pairwise(),
      mergeMap(([before, { changed }]) =>
        [...changed]
          .flatMap((key) => before.entries.get(key)?.value ?? [])
          .flatMap((row) => (row.env === env ? row.documents : []))
          .filter(({ app, namespace }) => principal.may('viewer', { env, app, namespace }))
          .map(({ app, namespace }): LiveEvent => ({ kind: 'config', app, namespace })),
      ),
    );
  }

  /** Every write of missing instances or fleet events also changes the app's state row. */
  private journalEvents(principal: Principal, env: string): Observable<LiveEvent> {
    return this.fleet.views$.pipe(
      skip(1),
      mergeMap(({ entries, changed }) => {
        const apps = [...changed].flatMap((key) => entries.get(key)?.value.id ?? []);
        const visible = apps.filter((id) => id.env === env && principal.may('viewer', { env, app: id.app }));
        return condensed(visible.map(({ app }) => ({ kind: 'instances', app })));
      }),
    );
  }
}

function condensed(all: readonly LiveEvent[]): readonly LiveEvent[] {
  const events = [...new Map(all.map((event) => [JSON.stringify(event), event])).values()];
  if (events.length <= singleMax) return events;
  return [...new Set(events.map(({ kind }) => kind))].map((kind) => ({ kind }));
}

/** Other teams are notified of a public namespace's releases and settings, but not of its drafts or gray releases. */
function publicEventOf(publics: PublicRefs, env: string, { key, row }: LiveRow): LiveEvent | undefined {
  if (key.kind === 'namespace') return (row as NamespaceRow).public ? { kind: 'names' } : undefined;
  if (key.kind !== 'current' || key.id.env !== env || !publics.has(formatRef(key.id))) return undefined;
  return { kind: 'config', app: key.id.app, namespace: key.id.namespace };
}

/** Each kind of row names who is notified of it. A kind without a rule here does not compile. */
function eventOf(principal: Principal, env: string, { key, row }: LiveRow): LiveEvent | undefined {
  const when = (scope: Scope, event: LiveEvent): LiveEvent | undefined =>
    principal.may('viewer', scope) ? event : undefined;
  const canViewAny = (names: Iterable<string>): boolean =>
    [...names].some((name) => principal.may('viewer', { env, ...parseRef(name) }));
  switch (key.kind) {
    case 'current':
    case 'gray':
    case 'draft': {
      const { app, namespace } = key.id;
      const kind = key.kind === 'draft' ? 'draft' : 'config';
      return key.id.env === env ? when(key.id, { kind, app, namespace }) : undefined;
    }
    case 'instance': {
      if (key.id.env !== env) return undefined;
      const { app } = key.id;
      if (principal.may('viewer', { env, app })) return { kind: 'instances', app };
      // Another team's instance counts toward the progress of the shared namespaces that it reads.
      const read = [...(row as InstanceRow).namespaces].flatMap(([name, { extends: bases }]) => [
        name,
        ...(bases?.keys() ?? []),
      ]);
      return canViewAny(read) ? { kind: 'instances' } : undefined;
    }
    // Its gray row changes with it.
    case 'shard':
      return undefined;
    case 'trial':
      return key.env === env ? when({ env, app: (row as TrialRow).app }, { kind: 'instances' }) : undefined;
    case 'env':
      return when({ env: key.env }, { kind: 'names' });
    case 'app':
      return when({ app: key.app }, { kind: 'names' });
    case 'namespace':
      return when(key.ref, { kind: 'names' });
    case 'tombstone':
      return when(key.object, { kind: 'names' });
  }
}
