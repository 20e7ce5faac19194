import {
  type CreateRollout,
  type PreviewRollout,
  type PromoteRollout,
  type Rollout,
  type RolloutPreview,
} from './rollout.js';

interface Requests {
  get<T>(path: string): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

type RolloutName = Pick<Rollout, 'env' | 'id'>;

/** Gray releases and staged rollouts. */
export class RolloutClient {
  constructor(private readonly requests: Requests) {}

  /** Resolves a plan against the running instances, without changing anything. */
  preview(preview: PreviewRollout): Promise<RolloutPreview> {
    return this.requests.send('POST', '/rollouts/preview', preview);
  }

  /** Moves the drafts that changed into a rollout, and sends them to the first step's instances. */
  start(rollout: CreateRollout): Promise<Rollout> {
    return this.requests.send('POST', '/rollouts', rollout);
  }

  /** The active rollouts, then the newest of those that ended in the last 7 days. */
  list(env: string): Promise<readonly Rollout[]> {
    return this.requests.get(`/rollouts?env=${encodeURIComponent(env)}`);
  }

  get(name: RolloutName): Promise<Rollout> {
    return this.requests.get(pathOf(name));
  }

  /** Stops advancing. A failing canary still aborts the rollout. */
  pause(name: RolloutName): Promise<Rollout> {
    return this.requests.send('POST', `${pathOf(name)}/pause`, {});
  }

  resume(name: RolloutName): Promise<Rollout> {
    return this.requests.send('POST', `${pathOf(name)}/resume`, {});
  }

  /** Releases the content to all instances now, if it passes preflight and the key check again. */
  promote(name: RolloutName, overrides: PromoteRollout = {}): Promise<Rollout> {
    return this.requests.send('POST', `${pathOf(name)}/promote`, overrides);
  }

  /** Returns the canaries to the current release, and restores the drafts. */
  abort(name: RolloutName): Promise<Rollout> {
    return this.requests.send('POST', `${pathOf(name)}/abort`, {});
  }
}

function pathOf({ env, id }: RolloutName): string {
  return `/envs/${encodeURIComponent(env)}/rollouts/${encodeURIComponent(id)}`;
}
