import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { ProtectionModule } from '../../pipeline/protection/protection.module.js';
import { HistoryController } from './history.controller.js';
import { HistoryService } from './history.service.js';
import { ReleaseDigests } from './release-digests.js';

@Module({
  imports: [ChangesModule, DeclaredModule, ProtectionModule],
  controllers: [HistoryController],
  providers: [HistoryService, ReleaseDigests],
  exports: [ReleaseDigests],
})
export class HistoryModule {}
