import { Module } from '@nestjs/common';
import { AuditLogModule } from '../../platform/audit-log/audit-log.module.js';
import { BackgroundModule } from '../../platform/jobs/background.module.js';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { WebhookDriver } from './webhook-driver.js';
import { WebhookSender } from './webhook-sender.js';
import { WebhookController } from './webhook.controller.js';
import { WebhookService } from './webhook.service.js';

@Module({
  imports: [AuditLogModule, BackgroundModule, CatalogueModule],
  controllers: [WebhookController],
  providers: [WebhookDriver, WebhookSender, WebhookService],
})
export class WebhookModule {}
