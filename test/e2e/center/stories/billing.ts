import { type NamespaceName } from '@conclave/center-api';
import { type ConfigValue } from '@conclave/config-model';
import { type ProductionFixture } from '../../../production/production-fixture.js';
import { type Team } from '../../../production/team.js';

export interface Billing {
  readonly team: Team;
  readonly name: NamespaceName;
  /** Changes the draft as the team's editor. */
  edit(set: Readonly<Record<string, ConfigValue>>): Promise<void>;
  /** Changes the draft, and releases it. */
  release(set: Readonly<Record<string, ConfigValue>>): Promise<void>;
}

/** Adds a team with an empty namespace `billing`, so that a story does not see the work of other stories. */
export async function addBilling(fixture: ProductionFixture, app: string, env = 'dev'): Promise<Billing> {
  const team = await fixture.addTeam(app);
  const name = { env, app, namespace: 'billing' };
  await team.admin.createNamespace(app, { name: name.namespace });
  const edit: Billing['edit'] = async (set) => void (await team.editor.editDraft(name, { set }));
  const release: Billing['release'] = async (set) => {
    await edit(set);
    await team.release(env, name.namespace);
  };
  return { team, name, edit, release };
}
