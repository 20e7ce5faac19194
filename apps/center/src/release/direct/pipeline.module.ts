import { Module } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { ReleaseKeys } from '../../pipeline/keys/release-keys.js';
import { PreflightCheck } from '../../pipeline/preflight/preflight-check.js';
import { PreflightModule } from '../../pipeline/preflight/preflight.module.js';
import { ApprovalGate } from '../../pipeline/protection/approval-gate.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { authorsCheck } from '../../pipeline/publishing/authors-check.js';
import { type Candidate } from '../../pipeline/publishing/candidate.js';
import { deletionCheck } from '../../pipeline/publishing/deletion-check.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { ExtendsGrants } from '../../pipeline/sharing/extends-grants.js';
import { SharingModule } from '../../pipeline/sharing/sharing.module.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

async function keepSecretFlags(declared: DeclaredSecrets, candidate: Candidate): Promise<void> {
  for (const document of candidate.proposal.documents) {
    const dropped =
      candidate.before(document)?.extends.filter((base) => !includesRef(document.extends, base)) ?? [];
    if (dropped.some(({ app }) => app === document.id.app)) await declared.persistNewest(document.id);
  }
}

/** Provides the release pipeline. Checks and preparations that need other providers are added here. */
@Module({
  imports: [DeclaredModule, KeysModule, PreflightModule, ProtectionModule, SharingModule],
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
        DeclaredSecrets,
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
        declared: DeclaredSecrets,
        { history }: CenterOptions,
      ): ReleasePipeline =>
        new ReleasePipeline(client, {
          wall: () => clock.wall(),
          history,
          writer,
          // Preflight is the last check, because it sends the documents to instances.
          checks: [
            deletionCheck,
            authorsCheck,
            (candidate) => keys.check(candidate),
            (candidate) => preflight.check(candidate),
          ],
          takesRequests: (env) => gate.isProtected(env),
          gate: (candidate) => gate.clear(candidate),
          preparations: [
            (candidate, clearance) => preflight.connectIfCleared(candidate, clearance),
            (candidate) => keys.prepare(candidate),
            (candidate) => keepSecretFlags(declared, candidate),
            ({ proposal }) => grants.letReadExtended(proposal.documents, proposal.caller.actor),
            (candidate) => preflight.auditAccepted(candidate),
          ],
        }),
    },
  ],
  exports: [ReleasePipeline],
})
export class PipelineModule {}
