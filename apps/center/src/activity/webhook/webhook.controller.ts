import { type CreatedWebhook, type Webhook, type WebhookAttempt } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { CreateWebhookDto } from './webhook.dto.js';
import { WebhookService } from './webhook.service.js';

/** Webhooks for releases, rollouts and approvals. */
@ApiTags('webhooks')
@Controller('api/v1/webhooks')
export class WebhookController {
  constructor(private readonly service: WebhookService) {}

  @Get()
  list(@Caller() principal: Principal): Promise<readonly Webhook[]> {
    return this.service.list(principal, { countsWaiting: true });
  }

  @Post()
  create(@Author() principal: Principal, @Body() webhook: CreateWebhookDto): Promise<CreatedWebhook> {
    return this.service.create(principal, webhook);
  }

  @Post(':name/test')
  @HttpCode(200)
  test(@Author() principal: Principal, @Param('name') name: string): Promise<WebhookAttempt> {
    return this.service.test(principal, name);
  }

  @Delete(':name')
  @HttpCode(204)
  delete(@Author() principal: Principal, @Param('name') name: string): Promise<void> {
    return this.service.delete(principal, name);
  }
}
