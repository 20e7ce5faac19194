import { Module } from '@nestjs/common';
import { ActivityModule } from './activity.module.js';
import { IndexModule } from '../index/index.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { AuditController } from './audit.controller.js';
import { AuditService } from './audit.service.js';

@Module({
  imports: [ActivityModule, IndexModule, StoreModule],
  controllers: [AuditController],
  providers: [AuditService],
})
export class AuditModule {}
