import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { CoordinationModule } from '../coordination/coordination.module.js';
import { JobEvents } from './job-events.js';
import { JobMonitor } from './job-monitor.js';
import { JobReader } from './job-reader.js';
import { ScheduledJobController } from './scheduled-job.controller.js';
import { ScheduledJobService } from './scheduled-job.service.js';

@Module({
  imports: [CoordinationModule, StoreModule],
  controllers: [ScheduledJobController],
  providers: [JobEvents, JobMonitor, JobReader, ScheduledJobService],
  exports: [JobEvents, JobReader, ScheduledJobService],
})
export class ScheduledJobModule {}
