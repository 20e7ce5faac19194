import { FakeCenter } from '../../libs/client/src/config/testing/fake-center.js';
import { finish } from '../../libs/client/src/nest/testing/released-values/virtual-time.js';
import { instanceVariable } from '../../libs/client/src/process/instance-channel.js';
import { open, type Opened } from './application.js';
import { startPreload, startWrapper, url } from './launchers.js';
import { SimulatedProcess } from './process.js';
import { RowLog } from './row-log.js';
import { type Action, type Opening, type Scenario } from './scenario.js';

export interface Observation {
  /** The actions since the previous observation. */
  readonly actions: readonly Action[];
  /** The clients that are open. */
  readonly open: readonly Opening[];
  readonly lines: readonly string[];
}

/** Runs a scenario in virtual time, and returns the instance rows after each pause. */
export async function record({ launcher, steps }: Scenario): Promise<readonly Observation[]> {
  const center = new FakeCenter();
  const { clock, world } = center;
  center.publish({ env: { content: 'max: 0' }, billing: { content: 'max: 0' } });
  const log = new RowLog(world.client(), clock.wall());
  const wrapper = launcher === 'wrapper' ? startWrapper(center) : undefined;
  const restoreVariables = setVariables({
    CONCLAVE_URL: url,
    CONCLAVE_PRELOAD: 'on',
    ...(wrapper && { [instanceVariable]: JSON.stringify(wrapper.shared) }),
  });
  let host!: SimulatedProcess;
  let closePreload: (() => Promise<void>) | undefined;
  let opened: Opened[] = [];
  const closing: (Promise<void> | undefined)[] = [];
  let releases = 0;

  const launch = async (): Promise<void> => {
    host = new SimulatedProcess(world);
    closePreload = launcher === 'preload' ? await startPreload(center, host) : undefined;
  };
  /** The clients are closed only to free their memory. */
  const kill = (): void => {
    host.kill();
    closing.push(closePreload?.(), ...opened.map((each) => each.close()));
    opened = [];
  };
  const act = async (action: Action): Promise<void> => {
    if (action.type === 'open') return void opened.push(await open(host, action));
    if (action.type === 'release') {
      const max = action.isValid ? ++releases : 'invalid';
      return void center.publish({ [action.namespace]: { content: `max: ${max}` } });
    }
    if (action.type === 'kill') {
      kill();
      await clock.advance(action.downMs);
      return launch();
    }
    const chosen = opened.at(action.which % opened.length);
    if (chosen === undefined) return;
    if (action.type === 'markUp' || action.type === 'stopAcquiring') return chosen.client[action.type]();
    opened = opened.filter((each) => each !== chosen);
    if (action.type === 'crash') closing.push(chosen.client.close({ crashed: true }));
    closing.push(chosen.close());
  };

  const observations: Observation[] = [];
  let actions: Action[] = [];
  try {
    await launch();
    for (const { action, pauseMs } of steps) {
      await act(action);
      actions.push(action);
      await clock.advance(pauseMs);
      if (pauseMs === 0) continue;
      observations.push({ actions, open: opened.map(({ opening }) => opening), lines: log.take() });
      actions = [];
    }
    return observations;
  } finally {
    kill();
    restoreVariables();
    await finish(clock, Promise.all([...closing, wrapper?.close()]).then());
  }
}

export function transcriptOf(observations: readonly Observation[]): string {
  const lines = observations.flatMap(({ actions, lines: rows }) => [
    ...actions.map((action) => `  ${Object.values(action).join(' ')}`),
    ...rows.map((row) => `    ${row}`),
  ]);
  return lines.join('\n');
}

function setVariables(variables: Readonly<Record<string, string>>): () => void {
  const before = Object.keys(variables).map((name) => [name, process.env[name]] as const);
  Object.assign(process.env, variables);
  return () => {
    for (const [name, value] of before)
      if (value === undefined) Reflect.deleteProperty(process.env, name);
      else process.env[name] = value;
  };
}
