import { Module } from '@nestjs/common';
import { CatalogueModule } from '../catalogue/catalogue.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { KeysModule } from '../keys/keys.module.js';
import { PipelineModule } from './pipeline.module.js';
import { ReleaseController } from './release.controller.js';
import { ReleaseService } from './release.service.js';
import { RollbackService } from './rollback.service.js';

@Module({
  imports: [CatalogueModule, InstanceModule, KeysModule, PipelineModule],
  controllers: [ReleaseController],
  providers: [ReleaseService, RollbackService],
})
export class ReleaseModule {}
