import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { PipelineModule } from '../direct/pipeline.module.js';
import { EvidenceModule } from '../evidence/evidence.module.js';
import { CohortWrites } from './cohort-writes.js';
import { DraftRestorer } from './draft-restorer.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { KeptChanges } from './kept-changes.js';
import { RolloutDriver } from './rollout-driver.js';
import { RolloutEndings } from './rollout-endings.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutStarts } from './rollout-starts.js';
import { RolloutSteps } from './rollout-steps.js';
import { RolloutViews } from './rollout-views.js';
import { RolloutController } from './rollout.controller.js';
import { RolloutService } from './rollout.service.js';

@Module({
  imports: [
    EvidenceModule,
    ChangesModule,
    DeclaredModule,
    InstanceModule,
    KeysModule,
    PipelineModule,
    ProtectionModule,
    StoreModule,
  ],
  controllers: [RolloutController],
  providers: [
    CohortWrites,
    DraftRestorer,
    FrozenDrafts,
    KeptChanges,
    RolloutDriver,
    RolloutEndings,
    RolloutRows,
    RolloutService,
    RolloutStarts,
    RolloutSteps,
    RolloutViews,
  ],
  exports: [RolloutRows, RolloutService, RolloutViews],
})
export class RolloutModule {}
