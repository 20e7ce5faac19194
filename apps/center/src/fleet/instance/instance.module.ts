import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { RecentEnds } from '../verdict/recent-ends.js';
import { VerdictRows } from '../verdict/verdict-rows.js';
import { FleetRows } from './fleet-rows.js';
import { InstanceController } from './instance.controller.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';
import { RotationHolds } from './rotation-holds.js';

@Module({
  imports: [StoreModule],
  controllers: [InstanceController],
  providers: [RecentEnds, FleetRows, Instances, InstanceService, RotationHolds, VerdictRows],
  exports: [RecentEnds, FleetRows, Instances, InstanceService, VerdictRows],
})
export class InstanceModule {}
