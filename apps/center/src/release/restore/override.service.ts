import { type RestoreOverride } from '@conclave/center-api';
import {
  type ConfigValue,
  formatRef,
  type NamespaceId,
  plainPath,
  sameValue,
  valuesOf,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ConfigHistories } from '../../activity/history/config-histories.js';
import { type ConfigHistory } from '../../activity/history/config-history.js';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { type Layer } from '../../pipeline/changes/effective-values.js';
import { Masking } from '../../pipeline/changes/masking.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { type Principal } from '../../platform/access/principal.js';
import { effectiveValues } from './base-overrides.js';
import { parentsOf } from './document-edits.js';

/** Each costs a read of its document. */
const restoresMax = 20;

/** The overrides that restores have left. One stays marked while it has the value that the restore gave it. */
@Injectable()
export class OverrideService {
  constructor(
    private readonly histories: ConfigHistories,
    private readonly declared: DeclaredSecrets,
    private readonly secrets: DocumentSecrets,
  ) {}

  async list(principal: Principal, { env, app }: AppId): Promise<readonly RestoreOverride[]> {
    principal.check('viewer', [{ env, app }]);
    const own = (await this.histories.namespacesOf({ env, app })).filter((id) => principal.may('viewer', id));
    const history = await this.histories.of(principal, env, own);
    const masking = new Masking(this.declared, this.secrets);
    return (await Promise.all(own.map((id) => overridesIn(history, id, masking)))).flat();
  }
}

async function overridesIn(
  history: ConfigHistory,
  id: NamespaceId,
  masking: Masking,
): Promise<readonly RestoreOverride[]> {
  const marks = await marksIn(history, id);
  const current = marks.length === 0 ? undefined : await history.layers.at()(id);
  if (current === undefined) return [];
  const bases = (await Promise.all(current.extends.map(history.layers.at()))).filter(
    (base) => base !== undefined,
  );
  const visible = bases.filter(({ isVisible }) => isVisible);
  const inherited = effectiveValues([...visible, { ...current, content: '' }]);
  const objects = new Set([...inherited.values()].flatMap(({ path }) => parentsOf(path).map(plainPath)));
  const overrides = marks.map(async ({ value, ...mark }): Promise<RestoreOverride> => {
    const { path } = mark;
    const base = inherited.get(plainPath(path));
    const change = {
      path,
      before: value,
      after: base?.value,
      from: { layer: current, path },
      to: base?.origin,
    };
    const { before, after, isSecret } = await masking.leaf(id, change);
    const isKnown = visible.length === bases.length && isSecret !== true;
    const isRedundant = isKnown && sameValue(value, base?.value ?? null) && !objects.has(plainPath(path));
    return { ...mark, value: before, inherited: after, isRedundant };
  });
  return Promise.all(overrides);
}

type Mark = Omit<RestoreOverride, 'isRedundant'> & { readonly value: ConfigValue };

async function marksIn({ chains, layers }: ConfigHistory, id: NamespaceId): Promise<readonly Mark[]> {
  const restores = chains
    .get(formatRef(id))!
    .releases.flatMap(({ head: { number, restore } }) =>
      restore?.overrides.length ? { number, ...restore } : [],
    );
  if (restores.length === 0) return [];
  const current = plainValues(await layers.at()(id));
  const marks = new Map<string, Mark>();
  for (const { number, to: restoredTo, overrides } of restores.slice(-restoresMax)) {
    const restored = plainValues(await layers.numbered(id, number));
    for (const path of overrides) {
      const [value, given] = [current.get(plainPath(path)), restored.get(plainPath(path))];
      if (value !== undefined && given !== undefined && sameValue(value, given))
        marks.set(plainPath(path), {
          namespace: id.namespace,
          path,
          release: number.toString(),
          restoredTo,
          value,
        });
    }
  }
  return [...marks.values()];
}

function plainValues(layer: Layer | undefined): ReadonlyMap<string, ConfigValue> {
  return new Map([...((layer && valuesOf(layer)) ?? [])].map(([path, value]) => [plainPath(path), value]));
}
