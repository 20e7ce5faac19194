import { Module } from '@nestjs/common';
import { HistoryModule } from '../../activity/history/history.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { DraftController } from './draft.controller.js';
import { DraftSecrets } from './draft-secrets.js';
import { DraftService } from './draft.service.js';

@Module({
  imports: [ChangesModule, CatalogueModule, DeclaredModule, HistoryModule, KeysModule],
  controllers: [DraftController],
  providers: [DraftSecrets, DraftService],
  exports: [DraftService],
})
export class DraftModule {}
