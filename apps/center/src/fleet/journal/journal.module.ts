import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { ScheduledJobModule } from '../scheduled-jobs/scheduled-job.module.js';
import { FleetEvents } from './fleet-events.js';
import { FleetJournal } from './fleet-journal.js';
import { ReleaseFailures } from './release-failures.js';

@Module({
  imports: [InstanceModule, ScheduledJobModule, StoreModule],
  providers: [FleetEvents, FleetJournal, ReleaseFailures],
  exports: [FleetEvents],
})
export class JournalModule {}
