import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ExplainController } from './explain.controller.js';
import { ExplainService } from './explain.service.js';

@Module({
  imports: [DeclaredModule, InstanceModule, StoreModule],
  controllers: [ExplainController],
  providers: [ExplainService],
})
export class ExplainModule {}
