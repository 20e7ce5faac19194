import { Module } from '@nestjs/common';
import { CatalogueModule } from '../catalogue/catalogue.module.js';
import { IndexModule } from '../index/index.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { StoreModule } from '../store/store.module.js';
import { SearchController } from './search.controller.js';
import { SearchService } from './search.service.js';

@Module({
  imports: [CatalogueModule, IndexModule, InstanceModule, StoreModule],
  controllers: [SearchController],
  providers: [SearchService],
})
export class SearchModule {}
