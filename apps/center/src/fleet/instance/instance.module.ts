import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { RecentDeaths } from '../verdict/recent-deaths.js';
import { VerdictRows } from '../verdict/verdict-rows.js';
import { FleetRows } from './fleet-rows.js';
import { InstanceController } from './instance.controller.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';
import { RotationHolds } from './rotation-holds.js';

@Module({
  imports: [StoreModule],
  controllers: [InstanceController],
  providers: [RecentDeaths, FleetRows, Instances, InstanceService, RotationHolds, VerdictRows],
  exports: [RecentDeaths, FleetRows, Instances, InstanceService, VerdictRows],
})
export class InstanceModule {}
