import { type Draw } from '../../simulator/world/fate.js';
import { Secret } from '../model/values.js';
import { appOf, common, marked, type Place, userOf } from '../world/cast.js';
import { type World } from '../world/world.js';
import { patch, setBases, setSecret } from './drafts.js';
import { type FileFormat, importFile } from './imports.js';
import { kind, type Kinds, sometimes } from './operation.js';
import { decide, proposal, submit } from './releases.js';

const path = 'password';

function release(world: World, place: Place): Promise<void> {
  return submit(world, place, [proposal('POST /releases', place)]);
}

function mainOf({ env, name }: Place): Place {
  return { env, name: `${appOf(name)}/main` };
}

function drawHolder(draw: Draw, { name }: Place): string {
  return draw.pick([`${appOf(name)}/main`, `${appOf(name)}/db`, `${appOf(name)}/db`, common]);
}

/** Changes of several steps, which independent operations would rarely line up. */
export const scenarioKinds: Kinds = {
  // Afterwards, `main` gets its password from the holder: itself, or the base that takes precedence.
  'move-secret': kind({
    weight: 4,
    next: ['restore', 'restore', 'move-secret', 'rotate-secret'],
    args: (draw, target) => ({ holder: drawHolder(draw, target) }),
    options: (draw) => ({ rotate: sometimes(draw, 0.6, true) }),
    run: async (world, { holder, rotate, ...each }) => {
      const [main, place] = [mainOf(each), { ...each, name: holder }];
      const current = world.model.published.effective(main.env, main.name).get(path);
      // A team knows only its own passwords.
      const isKept = !rotate && current instanceof Secret && current.cleartext.includes(appOf(holder));
      const value = isKept ? current.cleartext : marked('secret', holder, each.serial);
      await setSecret(world, place, { path, value });
      if (holder !== main.name) {
        await release(world, place);
        await setBases(world, main, [...new Set([common, holder])]);
        await patch(world, main, { remove: [path] });
      }
      await release(world, main);
    },
  }),
  'rotate-secret': kind({
    weight: 1.5,
    next: ['restore', 'move-secret'],
    run: async (world, each) => {
      const name = world.model.published.origin(each.env, mainOf(each).name, path) ?? common;
      await setSecret(world, { ...each, name }, { path, value: marked('secret', name, each.serial) });
      await release(world, { ...each, name });
    },
  }),
  'edit-after-approval': kind({
    weight: 2,
    args: (draw) => ({
      route: draw.pick(['releases', 'releases', 'rollouts', 'trials']),
      second: draw.pick(['note', 'pool.name', 'token']),
    }),
    run: async (world, { route, second, ...each }) => {
      const { env, name, serial } = each;
      const [app, known] = [appOf(name), world.approvals.length];
      const fields = {
        rollouts: { plan: { steps: ['1'], bakeMs: 15_000, deadlineMs: 45_000 } },
        trials: { app, instance: world.fleet.alive(env, app).at(0)?.options.id ?? 'none' },
      }[route];
      const request = proposal(`POST /${route}`, each, fields);
      await patch(world, each, { set: { note: marked('reviewed', name, serial) } });
      await submit(world, { ...each, pending: true }, [request]);
      if (world.approvals.length === known) return;
      await decide(world, userOf(name, 'approver'), { env, id: world.approvals[known].id }, 'approve');
      const isSecret = second === 'token';
      await patch(world, each, {
        set: { [second]: marked(isSecret ? 'secret' : 'unreviewed', name, serial) },
        encrypt: isSecret ? [second] : undefined,
      });
      await submit(world, each, [request]);
    },
  }),
  import: kind({
    weight: 2,
    next: ['release'],
    args: (draw) => ({ format: draw.pick<FileFormat>(['json', 'yaml', 'env', 'env']) }),
    options: (draw) => ({ withPassword: sometimes(draw, 0.6, true) }),
    run: importFile,
  }),
};

/** Only the seeds that draw these run several members. */
export const leaderKinds: Kinds = {
  'change-leader': kind({
    weight: 1,
    args: (draw) => ({ by: draw.pick(['election', 'transfer'] as const) }),
    options: (draw) => ({ afterWrites: sometimes(draw, 0.6, draw.between(0, 4)) }),
    run: (world, { by, afterWrites }) => {
      if (afterWrites === undefined) world.changeLeader(by);
      else world.pendingFault = { kind: by, writes: afterWrites };
    },
  }),
};
