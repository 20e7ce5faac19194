import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { InstanceController } from './instance.controller.js';
import { InstanceService } from './instance.service.js';
import { Instances } from './instances.js';

@Module({
  imports: [StoreModule],
  controllers: [InstanceController],
  providers: [Instances, InstanceService],
  exports: [Instances, InstanceService],
})
export class InstanceModule {}
