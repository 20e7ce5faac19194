import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { ChangesModule } from '../../pipeline/changes/changes.module.js';
import { WebhookDriver } from './webhook-driver.js';
import { WebhookSender } from './webhook-sender.js';
import { WebhookController } from './webhook.controller.js';
import { WebhookService } from './webhook.service.js';

@Module({
  imports: [ChangesModule, CatalogueModule],
  controllers: [WebhookController],
  providers: [WebhookDriver, WebhookSender, WebhookService],
})
export class WebhookModule {}
