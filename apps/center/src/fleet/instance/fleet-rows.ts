import { type NumberedRelease } from '@conclave/center-api';
import { type StateView } from '@conclave/client';
import {
  decodeSegment,
  encodeSegment,
  formatRef,
  type InstanceId,
  type NamespaceId,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { firstValueFrom, type Observable, race } from 'rxjs';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { LastResults } from '../../platform/store/last-results.js';
import { storeTimeout } from '../../platform/store/store-errors.js';
import { type AppId } from '../declared/declared-builds.js';
import { type FailedStarts, failedStartsIn } from './failed-starts.js';
import { decodeMissing, missingForMs, type MissingReport } from './missing-report.js';
import { type InForceByName } from './taken-releases.js';

export const fleetRoot = '/conclave/fleet/';
const timeoutMs = 5_000;

/** Only the journal decodes all of its state, so that an unreadable one fails its job and is not overwritten. */
export type FleetRow =
  | {
      readonly kind: 'state';
      readonly id: AppId;
      readonly text: string;
      readonly starts: readonly FailedStarts[];
    }
  | {
      readonly kind: 'observed-failure';
      readonly id: NamespaceId;
      /** Its own release, and the others that the same verdict blames. */
      readonly blamed: readonly NumberedRelease[];
    }
  | ({ readonly kind: 'missing' } & MissingReport);

type AppStarts = FailedStarts & { readonly app: string };

export function appPath({ env, app }: AppId): string {
  return `${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/`;
}

/** No namespace begins with an underscore, so the purge of one never matches these keys. */
export function stateKey(id: AppId): string {
  return `${fleetRoot}${appPath(id)}_state`;
}

export function missingKey(id: InstanceId): string {
  return `${fleetRoot}${appPath(id)}_missing/${encodeSegment(id.instance, 'instance')}`;
}

export function observedFailureKey(id: NamespaceId): string {
  return `${fleetRoot}${appPath(id)}${encodeSegment(id.namespace, 'namespace')}/observed-failure`;
}

/** The missing instances and the state that `fleet/journal` has recorded. Its job keeps them in memory. */
@Injectable()
export class FleetRows {
  /** The instances that have ended unannounced, and whose row the journal has not written yet. The journal sets it. */
  unrecorded: () => readonly MissingReport[] = () => [];
  readonly views$: Observable<StateView<FleetRow>>;
  private readonly starts = new LastResults<readonly AppStarts[]>();

  constructor(
    client: StoreClient,
    private readonly clock: CenterClock,
  ) {
    const codec = { decode: (value: Uint8Array, key: string) => rowOf(key, new TextDecoder().decode(value)) };
    this.views$ = client.watch.state(fleetRoot, { codec, onInvalid: () => undefined });
  }

  async view(): Promise<StateView<FleetRow>> {
    const view = await firstValueFrom(race(this.views$, after(this.clock, timeoutMs)));
    if (view === undefined) throw storeTimeout();
    return view;
  }

  /** `app` is the app whose starts have failed. */
  async failedStarts(env: string): Promise<readonly AppStarts[]> {
    const view = await this.view();
    return this.starts.of(env, [view], () =>
      [...view.entries.values()].flatMap(({ value }) =>
        value.kind === 'state' && value.id.env === env
          ? value.starts.map((each) => ({ ...each, app: value.id.app }))
          : [],
      ),
    );
  }

  /** The namespaces, as `app/namespace`, whose current release has a failed verdict or has failed since, and is not cleared. */
  async observedFailures(env: string, releases: InForceByName): Promise<ReadonlySet<string>> {
    const { entries } = await this.view();
    const isCurrent = (each: NumberedRelease): boolean =>
      String(releases.get(formatRef(each))?.current?.release) === each.release;
    const names = new Set<string>();
    for (const { value } of entries.values())
      if (value.kind === 'observed-failure' && value.id.env === env && value.blamed.every(isCurrent))
        names.add(formatRef(value.id));
    return names;
  }

  /** Includes an instance that has only just reported again. */
  async missing(env: string): Promise<readonly MissingReport[]> {
    const view = await this.view();
    const oldest = this.clock.wall() - missingForMs;
    return [...view.entries.values()].flatMap(({ value }) =>
      value.kind === 'missing' && value.id.env === env && value.since > oldest ? value : [],
    );
  }
}

function rowOf(key: string, text: string): FleetRow {
  const [env = '', app = '', namespace = '', instance = ''] = key.slice(fleetRoot.length).split('/');
  const id = { env: decodeSegment(env), app: decodeSegment(app) };
  if (key === stateKey(id)) return { kind: 'state', id, text, starts: failedStartsIn(text) };
  if (!namespace.startsWith('_') && instance === 'observed-failure') {
    const { release, blamed } = JSON.parse(text) as { release: string; blamed?: readonly NumberedRelease[] };
    const own = { ...id, namespace: decodeSegment(namespace) };
    return { kind: 'observed-failure', id: own, blamed: blamed ?? [{ ...own, release }] };
  }
  const instanceId = { ...id, instance: decodeSegment(instance) };
  if (key !== missingKey(instanceId)) throw new Error(`${key} is not a fleet row`);
  return { kind: 'missing', id: instanceId, ...decodeMissing(text) };
}
