import { type RecordedRun } from '@conclave/center-api';
import { hostname } from 'node:os';
import { expect, vi } from 'vitest';
import { type Command } from './command.js';
import { patiently, type ReferenceApp, sample } from './reference-app.js';

const variables = ['PURGE_CRON', 'PURGE_ZONE', 'PURGE_ENABLED'];

/** Follows the guide, so that the purge has its schedule from configuration, and catches up. */
export async function configureJob(app: ReferenceApp): Promise<void> {
  const guide = await sample('guides/jobs.md', 'class PurgeConfig');
  const [configClass] = /@ConfigClass.*?\n}\n/s.exec(guide)!;
  const [decorator] = /@CronOnce.*/.exec(guide)!;
  app.edit(
    'src/notes/notes.service.ts',
    ['{ CronOnce,', '{ ConfigClass, ConfigKey, CronOnce,'],
    // The later steps lock its table and count database connections, which these two would disturb.
    ['@RolloutHealthCheck()', ''],
    ["@WithLock('notes', { wait: '2s' })", ''],
    ['@Injectable()', `${configClass}\n@Injectable()`],
    [
      "@CronOnce('0 3 * * *', { name: 'purge', timeZone: 'UTC' })",
      decorator.replace('})', ", ttl: '6s', catchUp: '1h' })"),
    ],
  );
  app.edit(
    'src/app.module.ts',
    ['{ NotesService }', '{ NotesService, PurgeConfig }'],
    ['ScheduleModule.forRoot(),', 'ScheduleModule.forRoot(), ConclaveModule.forFeature([PurgeConfig]),'],
    ["'MAINTENANCE'", ["'MAINTENANCE'", ...variables.map((name) => `'${name}'`)].join(', ')],
  );
  app.edit('.env.example', ['PORT=', `${variables.join('=\n')}=\nPORT=`]);
  await app.build();
}

/** The instances that run the purge, and what the config center shows of it. */
export class PurgeJob {
  private readonly instances = new Map<string, Command>();

  constructor(private readonly app: ReferenceApp) {}

  async start(): Promise<Command> {
    const instance = this.app.preloaded('dist/main.js', { PORT: '0' });
    this.instances.set(`${hostname()}-${instance.pid}`, instance);
    await instance.url();
    return instance;
  }

  async stop(name: string, signal: NodeJS.Signals): Promise<void> {
    const instance = this.instances.get(name)!;
    this.instances.delete(name);
    instance.signal(signal);
    await instance.ended;
  }

  get names(): readonly string[] {
    return [...this.instances.keys()];
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.names.map((name) => this.stop(name, 'SIGTERM')));
  }

  /** Oldest first. */
  async runs(): Promise<readonly RecordedRun[]> {
    const id = `/conclave/scopes/dev/${this.app.name}/schedules/purge`;
    return [...(await this.app.conclaveServer.center.scheduledJobs.job(id)).runs].reverse();
  }

  /** Waits for an entry. */
  has(isWanted: (run: RecordedRun) => boolean): Promise<RecordedRun> {
    return vi.waitFor(
      async () => (await this.runs()).find(isWanted) ?? expect.unreachable('no such run'),
      patiently,
    );
  }
}
