import { jobRows, type JobSchedule } from '@conclave/config-model';
import { CronTime } from 'cron';
import { beforeEach, describe, expect, it } from 'vitest';
import { configClass, type ConfigClassDefinition } from '../../config/model/config-class.js';
import { type ConfigOptions } from '../../config/model/config-options.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { type CronSchedule } from './schedule-source.js';

const recordKey = 'schedules/purge/record';
let center: FakeCenter;

beforeEach(() => {
  center = new FakeCenter();
  center.overrides.set(
    'override.json',
    JSON.stringify({ version: 1, entries: { jobs: { enabled: false } } }),
  );
});

const at = (minute: number): string => `${minute} * * * *`;
const passHour = (): Promise<void> => center.clock.advance(3_600_000);

function release(values: Partial<CronSchedule>): Promise<void> {
  center.publish({ jobs: { content: JSON.stringify(values), format: 'json' } });
  return center.clock.settle();
}

/** The class is invalid without a local value, the password. */
function definitionOf(expression: string): ConfigClassDefinition<CronSchedule> {
  return {
    name: 'Purge',
    namespace: 'jobs',
    properties: {
      password: { env: 'PASSWORD' },
      expression: { env: 'CRON', default: expression },
      timeZone: { default: 'UTC' },
      enabled: { env: 'ENABLED', default: true, parse: (raw) => raw !== false && raw !== 'false' },
    },
    validate: (values) =>
      'password' in values ? { value: values as unknown as CronSchedule } : { violations: ['no password'] },
  };
}

/** Returns the minutes at which the instance runs the job. */
async function start(options: Partial<ConfigOptions> = {}, defaultExpression = at(5)): Promise<number[]> {
  const client = center.client({ ...options, environment: { PASSWORD: 'p', ...options.environment } });
  const config = await client.config.ref(configClass(definitionOf(defaultExpression)));
  const runs: number[] = [];
  client.schedules.job('purge', ({ dueAt }) => runs.push(dueAt.getUTCMinutes()), {
    parser: CronTime,
    config,
    schedule: (value) => value,
    scope: 'global',
  });
  await center.clock.settle();
  return runs;
}

async function stored(): Promise<JobSchedule> {
  return jobRows.record.decode((await center.client().kv.get(recordKey))!.text).schedule;
}

describe.each<[string, Partial<ConfigOptions>]>([
  ['a variable', { environment: { ENABLED: 'false' } }],
  ['the override file', { overrideFile: 'override.json' }],
  ['a module value', { moduleValues: (path) => (path === 'enabled' ? false : undefined) }],
])('a job that %s disables', (_, local) => {
  it('runs on the other instances, in any order of starts and after a release', async () => {
    await release({ expression: at(10) });
    const runs = [await start(local), await start(), await start(local)];
    await passHour();
    await release({ expression: at(20) });
    await passHour();
    expect(runs).toEqual([[], [10, 20], []]);
  });
});

describe('a local expression', () => {
  const local = { environment: { CRON: at(40) } };
  const moduleValues = (path: string): string | undefined => (path === 'expression' ? at(40) : undefined);

  it('runs each time once, on the instances that have it, until a release disables the job', async () => {
    await release({ expression: at(10) });
    const first = await start(local);
    expect(await stored()).toMatchObject({ expression: at(10) });
    const [worker, second] = [await start(), await start(local)];
    await passHour();
    await release({ expression: at(10), enabled: false });
    await passHour();
    expect([worker, [...first, ...second]]).toEqual([[10], [40]]);
    expect(center.warnings.filter(({ message }) => message.includes('local schedule'))).toHaveLength(2);
  });

  it('is recognized when the variable arrives as a module value', async () => {
    const runs = [await start(), await start({ moduleValues, environment: { expression: at(40) } })];
    await passHour();
    expect(runs).toEqual([[5], [40]]);
  });

  it('is not stored in place of an invalid release', async () => {
    await release({ expression: at(10) });
    const runs = [await start(), await start(local)];
    await release({ expression: 'never' });
    await passHour();
    expect(runs).toEqual([[10], [40]]);
  });

  it('creates no record in place of an invalid release', async () => {
    await release({ expression: 'never' });
    await start(local);
    expect(center.store.keys()).not.toContain(recordKey);
    expect(center.warnings.at(-1)?.message).toContain('the released one is invalid');
  });

  it('keeps a record that already has it', async () => {
    await start({}, at(40));
    await start(local);
    expect(await stored()).toMatchObject({ expression: at(40) });
  });

  it("differs from a new build's default, which all instances follow", async () => {
    await release({ enabled: true });
    const runs = [await start(), await start({}, at(30))];
    await passHour();
    runs.push(await start({ moduleValues }));
    await passHour();
    expect(runs.flat().toSorted((a, b) => a - b)).toEqual([30, 40]);
  });
});

describe('a job that is stopped before the application is up', () => {
  it('no longer rejects a release with an invalid schedule', async () => {
    await release({ expression: at(10) });
    const client = center.client({ environment: { PASSWORD: 'p' }, start: { up: 'manual' } });
    const config = await client.config.ref(configClass(definitionOf(at(5))));
    const options = { parser: CronTime, config, schedule: (value: CronSchedule) => value };
    await client.schedules.job('purge', () => undefined, options).stop();
    await release({ expression: 'never' });
    expect(config.value.expression).toBe('never');
  });
});
