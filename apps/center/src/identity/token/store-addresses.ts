import { type StoreAddress } from '@conclave/center-api';
import { Inject, Injectable } from '@nestjs/common';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { findCa } from './find-ca.js';

/** Finds the endpoints and the CA for a connection URL. */
@Injectable()
export class StoreAddresses {
  constructor(
    private readonly client: StoreClient,
    @Inject(centerOptionsToken) private readonly options: CenterOptions,
  ) {}

  /** Never rejects, because a token is useful without them. */
  async read(): Promise<StoreAddress> {
    const { certificates } = this.options;
    const [members, ca] = await Promise.all([
      this.client.cluster.members({ linearizable: false }).catch(() => []),
      certificates && findCa(certificates).catch(() => undefined),
    ]);
    return {
      endpoints: members.filter(({ isLearner }) => !isLearner).flatMap(({ clientUrls }) => clientUrls),
      ...(ca === undefined ? {} : { ca }),
      isStandalone: certificates !== undefined && certificates.certFile === undefined,
    };
  }
}
