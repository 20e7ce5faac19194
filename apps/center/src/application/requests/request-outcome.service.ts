import { type RequestOutcome } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { receiptKey } from '../../platform/store/request-receipts.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { RecentResponses } from './recent-responses.js';

/** Tells a client what became of a write whose response it lost. Users see only their own requests. */
@Injectable()
export class RequestOutcomeService {
  constructor(
    private readonly responses: RecentResponses,
    private readonly writer: StoreWriter,
  ) {}

  /** Waits for a request that runs in this center. Any other one is cancelled, so that the outcome is final. */
  async resolve(principal: Principal, id: string): Promise<RequestOutcome> {
    const kept = await this.responses.get(receiptKey(principal.user, id));
    const isUnknown = kept?.state === 'failed' && kept.failure.code === 'unknown-outcome';
    return kept === undefined || isUnknown ? this.writer.cancel(principal.user, id) : kept;
  }
}
