import { Module } from '@nestjs/common';
import { AuditLogModule } from '../audit-log/audit-log.module.js';
import { CatalogueModule } from '../catalogue/catalogue.module.js';
import { HistoryModule } from '../history/history.module.js';
import { KeysModule } from '../keys/keys.module.js';
import { DraftController } from './draft.controller.js';
import { DraftService } from './draft.service.js';

@Module({
  imports: [AuditLogModule, CatalogueModule, HistoryModule, KeysModule],
  controllers: [DraftController],
  providers: [DraftService],
  exports: [DraftService],
})
export class DraftModule {}
