import { CenterError } from '@conclave/center-api';
import { type StateView } from '@conclave/client';
import { type CatalogueObject, isWithin, refText, rolloutOfRule } from '@conclave/config-model';
import { objectText } from '../../platform/namespace/deleted.js';
import { type LiveRow } from '../../platform/store/live-rows.js';

/** A rollout holds a draft and will write to its namespace. @throws CenterError `conflict` */
export function checkNoRollout(object: CatalogueObject, config: StateView<LiveRow>): void {
  for (const {
    value: { key },
  } of config.entries.values()) {
    if (key.kind !== 'gray' || !isWithin(object, key.id)) continue;
    const rollout = rolloutOfRule(key.rule);
    if (rollout === undefined) continue;
    const message = `${objectText(object)} is in use by rollout ${rollout} of ${refText(key.id)} in ${key.id.env}; nothing was deleted; promote or abort the rollout first`;
    throw new CenterError({ code: 'conflict', reason: 'in-use', message });
  }
}
