import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { AuditLogModule } from '../../platform/audit-log/audit-log.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { HistoryModule } from '../../activity/history/history.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { DraftController } from './draft.controller.js';
import { DraftService } from './draft.service.js';

@Module({
  imports: [AuditLogModule, CatalogueModule, DeclaredModule, HistoryModule, KeysModule],
  controllers: [DraftController],
  providers: [DraftService],
  exports: [DraftService],
})
export class DraftModule {}
