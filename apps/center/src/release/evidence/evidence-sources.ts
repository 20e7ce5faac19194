import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { ProcessHistory } from '../../fleet/processes/process-history.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { RequestProbes } from './request-probes.js';
import { SignsOfLife } from './signs-of-life.js';

/** Where verdicts and rollouts get their evidence. */
@Injectable()
export class EvidenceSources {
  constructor(
    readonly client: StoreClient,
    readonly clock: CenterClock,
    readonly rows: LiveRows,
    readonly instances: Instances,
    readonly history: ProcessHistory,
    readonly probes: RequestProbes,
    readonly signs: SignsOfLife,
  ) {}
}
