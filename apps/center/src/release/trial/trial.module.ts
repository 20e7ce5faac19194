import { Module } from '@nestjs/common';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { PipelineModule } from '../direct/pipeline.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { TrialEndings } from './trial-endings.js';
import { TrialLeases } from './trial-leases.js';
import { TrialStarts } from './trial-starts.js';
import { TrialController } from './trial.controller.js';
import { TrialService } from './trial.service.js';

@Module({
  imports: [InstanceModule, PipelineModule, StoreModule],
  controllers: [TrialController],
  providers: [TrialEndings, TrialLeases, TrialService, TrialStarts],
  exports: [TrialService],
})
export class TrialModule {}
