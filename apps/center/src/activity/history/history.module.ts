import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ConfigHistories } from './config-histories.js';
import { HistoryController } from './history.controller.js';
import { HistoryService } from './history.service.js';
import { PastConfigService } from './past-config.service.js';

@Module({
  imports: [ChangesModule, DeclaredModule, InstanceModule, ProtectionModule, StoreModule],
  controllers: [HistoryController],
  providers: [ConfigHistories, HistoryService, PastConfigService],
  exports: [ChangesModule, ConfigHistories, HistoryService],
})
export class HistoryModule {}
