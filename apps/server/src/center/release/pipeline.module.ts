import { Module } from '@nestjs/common';
import { KeysModule } from '../keys/keys.module.js';
import { ReleaseKeys } from '../keys/release-keys.js';
import { PreflightCheck } from '../preflight/preflight-check.js';
import { PreflightModule } from '../preflight/preflight.module.js';
import { deletionCheck } from '../publishing/deletion-check.js';
import { ReleasePipeline } from '../publishing/release-pipeline.js';
import { type CenterOptions, centerOptionsToken } from '../runtime/center-options.js';
import { CenterClock, StoreClient } from '../runtime/runtime.js';
import { ExtendsGrants } from '../sharing/extends-grants.js';
import { SharingModule } from '../sharing/sharing.module.js';

/** Provides the release pipeline. Checks and preparations that need other providers are added here. */
@Module({
  imports: [KeysModule, PreflightModule, SharingModule],
  providers: [
    {
      provide: ReleasePipeline,
      inject: [StoreClient, CenterClock, ExtendsGrants, ReleaseKeys, PreflightCheck, centerOptionsToken],
      useFactory: (
        client: StoreClient,
        clock: CenterClock,
        grants: ExtendsGrants,
        keys: ReleaseKeys,
        preflight: PreflightCheck,
        { history }: CenterOptions,
      ): ReleasePipeline =>
        new ReleasePipeline(client, {
          wall: () => clock.wall(),
          history,
          // Preflight is the last check, because it sends the documents to instances.
          checks: [
            deletionCheck,
            (candidate) => keys.check(candidate),
            (candidate) => preflight.check(candidate),
          ],
          preparations: [
            (candidate) => keys.prepare(candidate),
            ({ proposal }) => grants.letReadExtended(proposal.documents, proposal.caller.actor),
            (candidate) => preflight.auditAccepted(candidate),
          ],
        }),
    },
  ],
  exports: [ReleasePipeline],
})
export class PipelineModule {}
