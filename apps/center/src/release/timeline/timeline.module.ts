import { Module } from '@nestjs/common';
import { ActivityModule } from '../../activity/audit/activity.module.js';
import { HistoryModule } from '../../activity/history/history.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { JournalModule } from '../../fleet/journal/journal.module.js';
import { ScheduledJobModule } from '../../fleet/scheduled-jobs/scheduled-job.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ApprovalModule } from '../approval/approval.module.js';
import { RolloutModule } from '../rollout/rollout.module.js';
import { EnvTimelineService } from './env-timeline.service.js';
import { PastDifferences } from './past-differences.js';
import { ReleaseRows } from './release-rows.js';
import { TimelineRollouts } from './timeline-rollouts.js';
import { TimelineController } from './timeline.controller.js';
import { TimelineService } from './timeline.service.js';

@Module({
  imports: [
    ActivityModule,
    ApprovalModule,
    CatalogueModule,
    DeclaredModule,
    HistoryModule,
    InstanceModule,
    JournalModule,
    ScheduledJobModule,
    KeysModule,
    RolloutModule,
    StoreModule,
  ],
  controllers: [TimelineController],
  providers: [EnvTimelineService, PastDifferences, ReleaseRows, TimelineRollouts, TimelineService],
})
export class TimelineModule {}
