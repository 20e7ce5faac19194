import { CenterError } from '@conclave/center-api';
import { auditRow, audited } from '../../apps/center/src/platform/audit-log/audit-entry.js';
import { StoreWriter } from '../../apps/center/src/platform/store/store-writer.js';
import { FrozenDrafts } from '../../apps/center/src/release/rollout/frozen-drafts.js';
import { example, root } from '../isolation/example.js';
import { password } from '../isolation/users.js';
import { type FaultyWorld, type Step } from './faulty-world.js';
import { type JobSubject } from './job-run.js';
import { jobScenarios } from './job-scenarios.js';

interface RoutePlant {
  readonly title: string;
  /** The last one gets the faults. */
  readonly steps: readonly Step[];
  readonly plant: (stage: FaultyWorld) => void;
  readonly violation: string;
}

const createUser = example('POST /users', () => ({ body: { name: 'guest', password } }), root);
const writerOf = ({ world }: FaultyWorld): StoreWriter => world.center.app.get(StoreWriter);

export const routePlants: readonly RoutePlant[] = [
  {
    title: "a service that swallows a commit's error and reports success",
    steps: [example('POST /apps', (t) => ({ body: { name: t.app } }))],
    plant: ({ world: { center } }) => {
      const create = center.catalogue.createApp.bind(center.catalogue);
      center.catalogue.createApp = (principal, app) =>
        create(principal, app).catch(() => ({ ...app, isDeclared: true }));
    },
    violation: 'it succeeded, but differs from the control',
  },
  {
    title: 'a writer that repeats an audit entry',
    steps: [createUser],
    plant: (stage) => {
      writerOf(stage).record = async (by, event) => {
        const put = (): Promise<unknown> => {
          const { key, value } = auditRow(audited(by, event), stage.memory.clock.wall());
          return stage.client.kv.put(key, value);
        };
        await put().catch(put);
      };
    },
    violation: 'an audit entry occurs more often than in the control',
  },
  {
    title: 'an error that hides an earlier write',
    steps: [createUser],
    plant: (stage) => {
      const writer = writerOf(stage);
      writer.recordApplied = (by, event) =>
        writer.record(by, event).catch(() => {
          throw new CenterError({ code: 'invalid', message: 'the write failed; nothing was changed' });
        });
    },
    violation: 'it reports that nothing was changed',
  },
  {
    title: 'a change of a user without a receipt',
    steps: [createUser],
    plant: (stage) => (writerOf(stage).announce = () => Promise.resolve()),
    violation: 'its outcome is not-applied, but it had an effect',
  },
];

export const jobThatSwallows: Omit<JobSubject, 'member'> = {
  name: 'draft-restore',
  scenario: jobScenarios['draft-restore'][0],
  plant: ({ world }) => {
    const frozen = world.center.app.get(FrozenDrafts);
    const restore = frozen.restore.bind(frozen);
    frozen.restore = (row) => restore(row).catch(() => undefined);
  },
};
