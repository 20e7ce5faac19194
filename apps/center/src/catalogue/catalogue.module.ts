import { Module } from '@nestjs/common';
import { AuditLogModule } from '../platform/audit-log/audit-log.module.js';
import { StoreModule } from '../platform/store/store.module.js';
import { CatalogueController } from './catalogue.controller.js';
import { Catalogue } from './catalogue.js';
import { CatalogueService } from './catalogue.service.js';
import { CatalogueWriter } from './catalogue-writer.js';

@Module({
  imports: [AuditLogModule, StoreModule],
  controllers: [CatalogueController],
  providers: [Catalogue, CatalogueService, CatalogueWriter],
  exports: [Catalogue, CatalogueService, CatalogueWriter],
})
export class CatalogueModule {}
