import { Module } from '@nestjs/common';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { ReleaseKeys } from '../../pipeline/keys/release-keys.js';
import { PreflightCheck } from '../../pipeline/preflight/preflight-check.js';
import { PreflightModule } from '../../pipeline/preflight/preflight.module.js';
import { ApprovalGate } from '../../pipeline/protection/approval-gate.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { deletionCheck } from '../../pipeline/publishing/deletion-check.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { ExtendsGrants } from '../../pipeline/sharing/extends-grants.js';
import { SharingModule } from '../../pipeline/sharing/sharing.module.js';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** Provides the release pipeline. Checks and preparations that need other providers are added here. */
@Module({
  imports: [KeysModule, PreflightModule, ProtectionModule, SharingModule],
  providers: [
    {
      provide: ReleasePipeline,
      inject: [
        StoreClient,
        StoreWriter,
        CenterClock,
        ExtendsGrants,
        ReleaseKeys,
        PreflightCheck,
        ApprovalGate,
        centerOptionsToken,
      ],
      useFactory: (
        client: StoreClient,
        writer: StoreWriter,
        clock: CenterClock,
        grants: ExtendsGrants,
        keys: ReleaseKeys,
        preflight: PreflightCheck,
        gate: ApprovalGate,
        { history }: CenterOptions,
      ): ReleasePipeline =>
        new ReleasePipeline(client, {
          wall: () => clock.wall(),
          history,
          writer,
          // Preflight is the last check, because it sends the documents to instances.
          checks: [
            deletionCheck,
            (candidate) => keys.check(candidate),
            (candidate) => preflight.check(candidate),
          ],
          takesRequests: (env) => gate.isProtected(env),
          gate: (candidate) => gate.clear(candidate),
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
