import { jobRows, scopedNamePrefix } from '@conclave/config-model';
import { jobRecord, jobRun } from '../../../apps/center/src/testing/job-records.js';
import { appOf, userOf } from '../world/cast.js';
import { Connection } from '../world/connection.js';
import { Process } from '../world/time.js';
import { kind, type Kinds, sometimes } from './operation.js';

export const jobKinds: Kinds = {
  /** An app's token records a failed job, and a releaser requests a run, which no instance starts. */
  'failed-job': kind({
    weight: 1,
    options: (draw) => ({ keep: sometimes(draw, 0.3, true) }),
    run: async (world, { env, name, serial, keep }) => {
      const scope = { kind: 'app', env, app: appOf(name) } as const;
      const prefix = scopedNamePrefix({ scope, folder: 'schedules', name: `job-${serial}` });
      const [username, password] = world.fleet.deployment(env, scope.app).token.split(':');
      const worker = new Process(world.time);
      const connection = new Connection(world.store.nextMember(), worker);
      const client = connection.client(world.newRandom('worker'), { auth: { username, password } });
      const now = worker.wall();
      const record = jobRecord(now, { entries: [jobRun('failed', now)] });
      await world.time.complete(client.kv.put(jobRows.record.key(prefix), record));
      connection.kill();
      const [user, body] = [userOf(name, 'releaser'), { id: prefix.slice(0, -1) }];
      await world.api.call(user, 'POST /scheduled-jobs/runs', {}, body);
      if (!keep) await world.api.call(user, 'DELETE /scheduled-jobs', {}, body);
    },
  }),
};
