import { Module } from '@nestjs/common';
import { HistoryModule } from '../../activity/history/history.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { RestoreModule } from '../restore/restore.module.js';
import { AppliedReleases } from './applied-releases.js';
import { ApprovalController } from './approval.controller.js';
import { ApprovalService } from './approval.service.js';
import { ProtectionService } from './protection.service.js';
import { UnapprovedReleases } from './unapproved-releases.js';

@Module({
  imports: [
    KeysModule,
    InstanceModule,
    ChangesModule,
    CatalogueModule,
    DeclaredModule,
    HistoryModule,
    ProtectionModule,
    RestoreModule,
    StoreModule,
  ],
  controllers: [ApprovalController],
  providers: [AppliedReleases, ApprovalService, ProtectionService, UnapprovedReleases],
  exports: [ApprovalService],
})
export class ApprovalModule {}
