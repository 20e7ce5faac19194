import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { FleetRows } from './fleet-rows.js';
import { InstanceController } from './instance.controller.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';

@Module({
  imports: [StoreModule],
  controllers: [InstanceController],
  providers: [FleetRows, Instances, InstanceService],
  exports: [FleetRows, Instances, InstanceService],
})
export class InstanceModule {}
