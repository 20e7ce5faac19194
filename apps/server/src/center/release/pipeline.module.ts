import { Module } from '@nestjs/common';
import { deletionCheck } from '../publishing/deletion-check.js';
import { ReleasePipeline } from '../publishing/release-pipeline.js';
import { type CenterOptions, centerOptionsToken } from '../runtime/center-options.js';
import { CenterClock, StoreClient } from '../runtime/runtime.js';
import { ExtendsGrants } from '../sharing/extends-grants.js';
import { SharingModule } from '../sharing/sharing.module.js';

/** Provides the release pipeline. Checks and preparations that need other providers are added here. */
@Module({
  imports: [SharingModule],
  providers: [
    {
      provide: ReleasePipeline,
      inject: [StoreClient, CenterClock, ExtendsGrants, centerOptionsToken],
      useFactory: (
        client: StoreClient,
        clock: CenterClock,
        grants: ExtendsGrants,
        { history }: CenterOptions,
      ): ReleasePipeline =>
        new ReleasePipeline(client, {
          wall: () => clock.wall(),
          history,
          checks: [deletionCheck],
          preparations: [({ proposal }) => grants.letReadExtended(proposal.documents, proposal.caller.actor)],
        }),
    },
  ],
  exports: [ReleasePipeline],
})
export class PipelineModule {}
