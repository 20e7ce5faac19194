import { Module } from '@nestjs/common';
import { BackgroundModule } from '../background/background.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { PipelineModule } from '../release/pipeline.module.js';
import { StoreModule } from '../store/store.module.js';
import { RolloutDriver } from './rollout-driver.js';
import { RolloutEndings } from './rollout-endings.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutStarts } from './rollout-starts.js';
import { RolloutSteps } from './rollout-steps.js';
import { RolloutController } from './rollout.controller.js';
import { RolloutService } from './rollout.service.js';

@Module({
  imports: [BackgroundModule, InstanceModule, PipelineModule, StoreModule],
  controllers: [RolloutController],
  providers: [RolloutDriver, RolloutEndings, RolloutRows, RolloutService, RolloutStarts, RolloutSteps],
  exports: [RolloutService],
})
export class RolloutModule {}
