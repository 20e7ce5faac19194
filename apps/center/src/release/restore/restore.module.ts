import { Module } from '@nestjs/common';
import { HistoryModule } from '../../activity/history/history.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { PipelineModule } from '../direct/pipeline.module.js';
import { ReleaseModule } from '../direct/release.module.js';
import { RolloutModule } from '../rollout/rollout.module.js';
import { TrialModule } from '../trial/trial.module.js';
import { EmergencyService } from './emergency.service.js';
import { GrayEndings } from './gray-endings.js';
import { OverrideService } from './override.service.js';
import { RestoreLimits } from './restore-limits.js';
import { RestorePlanner } from './restore-planner.js';
import { RestoreController } from './restore.controller.js';
import { RestoreService } from './restore.service.js';

@Module({
  imports: [
    CatalogueModule,
    DeclaredModule,
    HistoryModule,
    InstanceModule,
    KeysModule,
    PipelineModule,
    ProtectionModule,
    ReleaseModule,
    RolloutModule,
    StoreModule,
    TrialModule,
  ],
  controllers: [RestoreController],
  providers: [EmergencyService, GrayEndings, OverrideService, RestoreLimits, RestorePlanner, RestoreService],
  exports: [EmergencyService, RestoreLimits, RestorePlanner],
})
export class RestoreModule {}
