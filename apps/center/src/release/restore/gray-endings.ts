import { CenterError } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { isStoreError } from '../../platform/store/store-errors.js';
import { RolloutService } from '../rollout/rollout.service.js';
import { TrialService } from '../trial/trial.service.js';

/** The IDs of the rollouts and trials that a restore ends, although it releases none of their namespaces. */
export interface LaterGrays {
  readonly rollouts: readonly string[];
  readonly trials: readonly string[];
}

/** Ends rollouts and trials as their own routes do, so it needs the role `releaser` and no approval. */
@Injectable()
export class GrayEndings {
  constructor(
    private readonly rollouts: RolloutService,
    private readonly trials: TrialService,
  ) {}

  /** @param isReleased true after the restore's release, which an error must then mention. */
  async end(principal: Principal, env: string, later: LaterGrays, isReleased: boolean): Promise<void> {
    try {
      for (const id of later.trials) await this.trials.takeBack(principal, env, id).catch(ignoreEnded);
      for (const id of later.rollouts) await this.rollouts.abort(principal, { env, id });
    } catch (error) {
      if (!isReleased || !(error instanceof CenterError || isStoreError(error))) throw error;
      const message =
        'the restore was released, but a later rollout or trial could not be ended, or was promoted meanwhile; ' +
        'preview and run the restore again';
      throw new CenterError({ code: 'conflict', message });
    }
  }
}

function ignoreEnded(error: unknown): void {
  if (!(error instanceof CenterError) || error.code !== 'not-found') throw error;
}
