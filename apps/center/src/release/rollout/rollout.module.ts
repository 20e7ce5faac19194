import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { PreflightModule } from '../../pipeline/preflight/preflight.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { PipelineModule } from '../direct/pipeline.module.js';
import { CohortWrites } from './cohort-writes.js';
import { DraftRestorer } from './draft-restorer.js';
import { FinishedProcesses } from './finished-processes.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { RequestProbes } from './requests/request-probes.js';
import { RolloutDriver } from './rollout-driver.js';
import { RolloutEndings } from './rollout-endings.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutStarts } from './rollout-starts.js';
import { RolloutSteps } from './rollout-steps.js';
import { RolloutViews } from './rollout-views.js';
import { RolloutController } from './rollout.controller.js';
import { RolloutService } from './rollout.service.js';
import { SignsOfLife } from './signs-of-life.js';

@Module({
  imports: [
    PreflightModule,
    ChangesModule,
    DeclaredModule,
    InstanceModule,
    KeysModule,
    PipelineModule,
    StoreModule,
  ],
  controllers: [RolloutController],
  providers: [
    CohortWrites,
    DraftRestorer,
    FinishedProcesses,
    FrozenDrafts,
    RequestProbes,
    RolloutDriver,
    RolloutEndings,
    RolloutRows,
    RolloutService,
    RolloutStarts,
    RolloutSteps,
    RolloutViews,
    SignsOfLife,
  ],
  exports: [RequestProbes, RolloutRows, RolloutService, RolloutViews, SignsOfLife],
})
export class RolloutModule {}
