import { Module } from '@nestjs/common';
import { WebhookModule } from '../../activity/webhook/webhook.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { LifecycleModule } from '../../editing/lifecycle/lifecycle.module.js';
import { CoordinationModule } from '../../fleet/coordination/coordination.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { ScheduledJobModule } from '../../fleet/scheduled-jobs/scheduled-job.module.js';
import { TokenModule } from '../../identity/token/token.module.js';
import { SharingModule } from '../../pipeline/sharing/sharing.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ApprovalModule } from '../approval/approval.module.js';
import { RolloutModule } from '../rollout/rollout.module.js';
import { ConflictCounts } from './conflict-counts.js';
import { StatusController } from './status.controller.js';
import { StatusService } from './status.service.js';

@Module({
  imports: [
    ApprovalModule,
    CatalogueModule,
    CoordinationModule,
    InstanceModule,
    LifecycleModule,
    RolloutModule,
    ScheduledJobModule,
    SharingModule,
    StoreModule,
    TokenModule,
    WebhookModule,
  ],
  controllers: [StatusController],
  providers: [ConflictCounts, StatusService],
})
export class StatusModule {}
