import { parseConnectionUrl } from '@conclave/config-model';
import { type SharedInstance } from '../../libs/client/src/base/shared-report.js';
import { assembleClient, type ConclaveClient } from '../../libs/client/src/client.js';
import { identityOf } from '../../libs/client/src/config/admitting/wrapper-check.js';
import { internal, type InternalConfigOptions } from '../../libs/client/src/config/model/config-options.js';
import { setPreloaded } from '../../libs/client/src/config/model/preloaded.js';
import { type FakeCenter } from '../../libs/client/src/config/testing/fake-center.js';
import { instancesOf } from '../../libs/client/src/instance/process-instances.js';
import { firstDocuments } from '../../libs/client/src/preload/application.js';
import { PreloadedInstance } from '../../libs/client/src/preload/instance.js';
import { Rejections } from '../../libs/client/src/preload/rejections.js';
import { type PreloadPlan, Variables } from '../../libs/client/src/preload/variables.js';
import { InstanceChannel } from '../../libs/client/src/process/instance-channel.js';
import { planOf } from '../../libs/client/src/process/process-plan.js';
import { type SimulatedProcess } from './process.js';

export const url = 'conclave://127.0.0.1:1?env=dev&app=shop&prefix=APP&scope=app';

/** Connects the preload's parts as `preload.ts` does. The result closes its client. */
export async function startPreload(center: FakeCenter, host: SimulatedProcess): Promise<() => Promise<void>> {
  const plan = planOf('preload', { url: parseConnectionUrl(url), read: () => undefined }) as PreloadPlan;
  const context = { environment: {}, root: '/', fileValues: {}, loadSchema: undefined, warn() {} };
  const variables = new Variables(plan, context);
  const config: InternalConfigOptions = {
    app: 'shop',
    cache: false,
    [internal]: { connection: host.name, role: 'preload' },
  };
  const open = (): ConclaveClient => assembleClient({ ...host.options, config }, host.connect);
  let isEnded = false;
  const resume = (): void => {
    if (isEnded || instancesOf(preloaded).length > 0) return;
    const resumed: InternalConfigOptions = { ...config, [internal]: wiring };
    client = assembleClient({ ...host.options, config: resumed }, host.connect);
    client.config.status$.subscribe().unsubscribe();
  };
  const preloaded: PreloadedInstance = new PreloadedInstance(variables, {
    schema: undefined,
    appKey: () => undefined,
    rejections: new Rejections(center.cache, [host.name]),
    abandoned: () => center.clock.setTimer(2_000, resume),
    close: () => void client.close(),
  });
  const wiring = { ...config[internal], preloaded };
  setPreloaded(preloaded);
  let client = open();
  await variables.apply(await firstDocuments(client, plan));
  return () => {
    isEnded = true;
    setPreloaded(undefined);
    return client.close();
  };
}

export interface Wrapper {
  readonly shared: SharedInstance;
  close(): Promise<void>;
}

/** The client and the socket of a `conclave run` that accepts every release. */
export function startWrapper(center: FakeCenter): Wrapper {
  const channel = new InstanceChannel({
    rejoinMs: 12_000,
    clock: center.clock,
    isRestarting: () => false,
    failed: (error) => {
      throw error;
    },
    dropped() {},
  });
  const identity = { app: 'shop', env: 'dev', instanceId: 'wrapper', labels: { zone: 'a' }, build: 'run' };
  const options: InternalConfigOptions = {
    ...identity,
    cache: false,
    report: true,
    [internal]: { command: { members: channel } },
  };
  const client = center.client(options);
  client.config.document$('env').subscribe((view) => channel.announce({ current: [identityOf(view)] }));
  return {
    shared: {
      ...identity,
      namespaces: ['shop/env'],
      restartRules: { paths: [] },
      socket: channel.socket,
      counterSocket: channel.counterSocket,
      decisionMs: 30_000,
      readsAssumesUp: true,
    },
    close: () => {
      channel.close();
      return client.close();
    },
  };
}
