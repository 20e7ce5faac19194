import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { ProcessHistory } from '../processes/process-history.js';
import { VerdictRows } from '../verdict/verdict-rows.js';
import { FleetRows } from './fleet-rows.js';
import { InstanceController } from './instance.controller.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';
import { RotationHolds } from './rotation-holds.js';

@Module({
  imports: [StoreModule],
  controllers: [InstanceController],
  providers: [ProcessHistory, FleetRows, Instances, InstanceService, RotationHolds, VerdictRows],
  exports: [ProcessHistory, FleetRows, Instances, InstanceService, VerdictRows],
})
export class InstanceModule {}
