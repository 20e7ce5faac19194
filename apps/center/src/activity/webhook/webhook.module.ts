import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { KeysModule } from '../../pipeline/keys/keys.module.js';
import { CredentialCipher } from './credential-cipher.js';
import { WaitingEventCounter } from './waiting-events.js';
import { WebhookDriver } from './webhook-driver.js';
import { WebhookSender } from './webhook-sender.js';
import { WebhookController } from './webhook.controller.js';
import { WebhookService } from './webhook.service.js';

@Module({
  imports: [ChangesModule, CatalogueModule, KeysModule],
  controllers: [WebhookController],
  providers: [CredentialCipher, WaitingEventCounter, WebhookDriver, WebhookSender, WebhookService],
  exports: [WebhookService],
})
export class WebhookModule {}
