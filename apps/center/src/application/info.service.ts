import { type CenterInfo } from '@conclave/center-api';
import { op } from '@conclave/client';
import { documentBytesMax, editPathsMax, mostDepth } from '@conclave/config-model';
import { Inject, Injectable } from '@nestjs/common';
import { type Principal } from '../platform/access/principal.js';
import { basesMax } from '../platform/namespace/inheritance.js';
import { MasterKeyring } from '../pipeline/keys/master-keyring.js';
import { documentsPerRelease } from '../pipeline/publishing/publisher.js';
import { type CenterOptions, centerOptionsToken } from '../platform/runtime/center-options.js';
import { StoreClient } from '../platform/runtime/runtime.js';

/** Describes this center and its store. */
@Injectable()
export class InfoService {
  constructor(
    private readonly client: StoreClient,
    private readonly keyring: MasterKeyring,
    @Inject(centerOptionsToken) private readonly options: CenterOptions,
  ) {}

  async read(principal: Principal): Promise<CenterInfo> {
    principal.checkAnyRole();
    const { clusterId } = await this.client.kv.txn().do(op.get('/conclave/')).commit();
    return {
      version: this.options.version,
      clusterId: clusterId.toString(16),
      canEncrypt: await this.keyring.isUsable(),
      limits: {
        documents: documentsPerRelease,
        documentBytes: documentBytesMax,
        depth: mostDepth,
        editPaths: editPathsMax,
        bases: basesMax,
      },
    };
  }
}
