import { Module } from '@nestjs/common';
import { HistoryModule } from '../history/history.module.js';
import { IndexModule } from '../index/index.module.js';
import { StoreModule } from '../store/store.module.js';
import { ActivityController } from './activity.controller.js';
import { ActivityService } from './activity.service.js';

@Module({
  imports: [HistoryModule, IndexModule, StoreModule],
  controllers: [ActivityController],
  providers: [ActivityService],
  exports: [ActivityService],
})
export class ActivityModule {}
