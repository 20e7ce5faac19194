import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { DraftModule } from '../draft/draft.module.js';
import { AppKeyController } from './app-key.controller.js';
import { AppKeyService } from './app-key.service.js';
import { CleartextPurgeService } from './cleartext-purge.service.js';
import { DataKeyController } from './data-key.controller.js';
import { DataKeyService } from './data-key.service.js';
import { KeyringController } from './keyring.controller.js';
import { KeyringService } from './keyring.service.js';
import { SecretController } from './secret.controller.js';
import { SecretService } from './secret.service.js';

@Module({
  imports: [CatalogueModule, DraftModule, KeysModule, StoreModule],
  controllers: [AppKeyController, DataKeyController, KeyringController, SecretController],
  providers: [AppKeyService, CleartextPurgeService, DataKeyService, KeyringService, SecretService],
})
export class SecretModule {}
