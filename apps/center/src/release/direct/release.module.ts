import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { EvidenceModule } from '../evidence/evidence.module.js';
import { Baselines } from '../verdict/baselines.js';
import { ClearedFailures } from '../verdict/cleared-failures.js';
import { PipelineModule } from './pipeline.module.js';
import { ReleasePolicies } from './release-policies.js';
import { ReleaseController } from './release.controller.js';
import { ReleaseService } from './release.service.js';
import { ReleasedDocuments } from './released-documents.js';
import { RollbackService } from './rollback.service.js';

@Module({
  imports: [
    StoreModule,
    ChangesModule,
    CatalogueModule,
    DeclaredModule,
    InstanceModule,
    KeysModule,
    PipelineModule,
    EvidenceModule,
  ],
  controllers: [ReleaseController],
  providers: [
    Baselines,
    ClearedFailures,
    ReleasedDocuments,
    ReleasePolicies,
    ReleaseService,
    RollbackService,
  ],
  exports: [ReleasedDocuments, ReleasePolicies, RollbackService],
})
export class ReleaseModule {}
