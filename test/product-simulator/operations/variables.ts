import { CenterError } from '@conclave/center-api';
import { readEnvExport } from '@conclave/center-api/archive';
import { ns, paramsOf } from '../world/api.js';
import { appOf, marked, namespaces, type Place, refOf, userOf } from '../world/cast.js';
import { clientAs } from '../world/client-fetch.js';
import { type World } from '../world/world.js';
import { patch } from './drafts.js';
import { importFile } from './imports.js';
import { kind, type Kinds, sometimes } from './operation.js';

/** Each tests the quoting of a `.env` file. Inside JSON, the single quote makes the export fail. */
const remarks = ['none', "it's #1", 'two\nlines', '${HOST} \\'];

/** Exports a namespace through the code of the CLI and the console. */
async function exportFile(world: World, { env, name }: Place, effective: boolean): Promise<void> {
  // An admin may reveal secrets, so no missing permission keeps them out of the file.
  const user = userOf(name, 'admin');
  const exporting = readEnvExport(clientAs(world, user), { env, ...refOf(name) }, { effective });
  const file = await exporting.catch((error: unknown) => {
    if (!(error instanceof CenterError)) throw error;
    world.note('the export has failed', error.message);
    return undefined;
  });
  world.notify('onExport', { env, name, user, effective, file });
}

/** What users do with environment variables. */
export const variableKinds: Kinds = {
  'import-expanded': kind({
    weight: 1,
    options: (draw) => ({
      withPassword: sometimes(draw, 0.7, true),
      encrypt: sometimes(draw, 0.5, true),
      overCleartext: sometimes(draw, 0.5, true),
    }),
    run: async (world, { overCleartext, ...each }) => {
      // A new key that contains a secret is encrypted anyway. For an existing one, only the reference causes that.
      if (overCleartext) await patch(world, each, { set: { DSN: marked('plain', each.name, each.serial) } });
      await importFile(world, { ...each, format: 'env', expand: true });
    },
  }),
  'set-json': kind({
    weight: 1,
    args: (draw) => ({ remark: draw.pick(remarks) }),
    options: (draw) => ({ thenAsMap: sometimes(draw, 0.6, true) }),
    run: async (world, { remark, thenAsMap, ...each }) => {
      const [user, route, params] = [userOf(each.name, 'editor'), `PATCH ${ns}/draft`, paramsOf(each)];
      const [first, second] = ['text', 'map'].map((form) => marked(form, each.name, each.serial));
      // The CLI sends the text as it was typed.
      const text = `{ "id": "${first}", "rate": 1.0, "remark": ${JSON.stringify(remark)} }`;
      const { result } = await world.api.call(user, route, params, { set: { ACCOUNT: text } });
      // Only a key that has a single value is certain to count as a variable.
      if (!thenAsMap || result === undefined) return;
      const map = { id: second, remark };
      const meaning = { set: { ACCOUNT: JSON.stringify(map) }, remove: [] };
      await world.api.all([{ user, route, params, body: { set: { ACCOUNT: map } }, meaning }]);
    },
  }),
  'export-env': kind({
    weight: 1,
    options: (draw) => ({ effective: sometimes(draw, 0.5, true) }),
    run: async (world, { env, name, effective = false }) => {
      for (const each of namespaces.filter((other) => appOf(other) === appOf(name)))
        await exportFile(world, { env, name: each }, effective);
    },
  }),
};
