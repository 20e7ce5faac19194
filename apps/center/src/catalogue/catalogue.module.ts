import { Module } from '@nestjs/common';
import { StoreModule } from '../platform/store/store.module.js';
import { CatalogueWriter } from './catalogue-writer.js';
import { CatalogueController } from './catalogue.controller.js';
import { Catalogue } from './catalogue.js';
import { CatalogueService } from './catalogue.service.js';

@Module({
  imports: [StoreModule],
  controllers: [CatalogueController],
  providers: [Catalogue, CatalogueService, CatalogueWriter],
  exports: [Catalogue, CatalogueService, CatalogueWriter],
})
export class CatalogueModule {}
