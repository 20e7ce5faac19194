import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { CloneService } from './clone.service.js';
import { DeletionService } from './deletion.service.js';
import { LifecycleController } from './lifecycle.controller.js';
import { MessageRetention } from './message-retention.js';
import { PurgeSteps } from './purge-steps.js';
import { Purger } from './purger.js';
import { ReaderWatch } from './reader-watch.js';
import { RowCopier } from './row-copier.js';
import { SharedKeys } from './shared-keys.js';

@Module({
  imports: [CatalogueModule, KeysModule, MemberModule, ProtectionModule, StoreModule],
  controllers: [LifecycleController],
  providers: [
    CloneService,
    DeletionService,
    MessageRetention,
    Purger,
    PurgeSteps,
    ReaderWatch,
    RowCopier,
    SharedKeys,
  ],
  exports: [DeletionService, PurgeSteps],
})
export class LifecycleModule {}
