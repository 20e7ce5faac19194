import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { HistoryModule } from '../history/history.module.js';
import { IndexModule } from '../index/index.module.js';
import { AccessMonitor } from './access-monitor.js';
import { ActivityController } from './activity.controller.js';
import { ActivityService } from './activity.service.js';
import { AuditController } from './audit.controller.js';
import { AuditService } from './audit.service.js';

@Module({
  imports: [DeclaredModule, HistoryModule, IndexModule, MemberModule, StoreModule],
  controllers: [ActivityController, AuditController],
  providers: [AccessMonitor, ActivityService, AuditService],
  exports: [ActivityService],
})
export class ActivityModule {}
