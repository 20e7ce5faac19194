import { type StateView } from '@conclave/client';
import { decodeSegment, encodeSegment, type InstanceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { firstValueFrom, type Observable, race } from 'rxjs';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { storeUnavailable } from '../../platform/store/store-errors.js';
import { type AppId } from '../declared/declared-builds.js';
import { decodeMissing, missingForMs, type MissingReport } from './missing-report.js';

export const fleetRoot = '/conclave/fleet/';
const timeoutMs = 5_000;

/** Only the journal decodes its state, so that an unreadable one fails its job and is not overwritten. */
export type FleetRow =
  | { readonly kind: 'state'; readonly id: AppId; readonly text: string }
  | ({ readonly kind: 'missing' } & MissingReport);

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

/** The missing instances and the state that `fleet/journal` has recorded. Its job keeps them in memory. */
@Injectable()
export class FleetRows {
  /** The instances that have ended unannounced, and whose row the journal has not written yet. The journal sets it. */
  unrecorded: () => readonly MissingReport[] = () => [];
  readonly views$: Observable<StateView<FleetRow>>;

  constructor(
    client: StoreClient,
    private readonly clock: CenterClock,
  ) {
    const codec = { decode: (value: Uint8Array, key: string) => rowOf(key, new TextDecoder().decode(value)) };
    this.views$ = client.watch.state(fleetRoot, { codec, onInvalid: () => undefined });
  }

  async view(): Promise<StateView<FleetRow>> {
    const view = await firstValueFrom(race(this.views$, after(this.clock, timeoutMs)));
    if (view === undefined) throw storeUnavailable();
    return view;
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
  const [env = '', app = '', , instance = ''] = key.slice(fleetRoot.length).split('/');
  const id = { env: decodeSegment(env), app: decodeSegment(app) };
  if (key === stateKey(id)) return { kind: 'state', id, text };
  const instanceId = { ...id, instance: decodeSegment(instance) };
  if (key !== missingKey(instanceId)) throw new Error(`${key} is not a fleet row`);
  return { kind: 'missing', id: instanceId, ...decodeMissing(text) };
}
