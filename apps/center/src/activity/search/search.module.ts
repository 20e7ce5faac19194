import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { IndexModule } from '../index/index.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { SearchController } from './search.controller.js';
import { SearchService } from './search.service.js';
import { ValueSearch } from './value-search.js';

@Module({
  imports: [DeclaredModule, CatalogueModule, IndexModule, InstanceModule, StoreModule],
  controllers: [SearchController],
  providers: [SearchService, ValueSearch],
})
export class SearchModule {}
