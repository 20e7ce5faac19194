import { type Commit } from '../model/model.js';
import { type Request } from '../world/api.js';

const overrideActions = [
  'preflight-overridden',
  'preflight-acknowledged',
  'missing-keys-overridden',
] as const;
export type OverrideAction = (typeof overrideActions)[number];

/** The overrides that the current request has used. Their audit entries can precede the commit of its change. */
export class UsedOverrides {
  readonly actions = new Set<OverrideAction>();

  onRequest({ route }: Request): void {
    if (/^POST \/(releases|restores|rollbacks|rollouts|trials)$/.test(route)) this.actions.clear();
  }

  onCommit({ audit }: Commit): void {
    for (const action of overrideActions)
      if (audit.some((entry) => entry.action === action)) this.actions.add(action);
  }
}
