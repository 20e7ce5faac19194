import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { VerdictRows } from '../verdict/verdict-rows.js';
import { FleetRows } from './fleet-rows.js';
import { InstanceController } from './instance.controller.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';

@Module({
  imports: [StoreModule],
  controllers: [InstanceController],
  providers: [FleetRows, Instances, InstanceService, VerdictRows],
  exports: [FleetRows, Instances, InstanceService, VerdictRows],
})
export class InstanceModule {}
