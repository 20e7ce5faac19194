import { integration } from '#integration';
import { Controller, Get, Param, Scope } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import { reach, reached } from './milestones.js';
import { tools } from './tools.js';
import { shape } from './setup.js';
import { Work } from './work.js';

const { Locked } = integration;

@Controller({ scope: shape.scopedProviders ? Scope.REQUEST : Scope.DEFAULT })
export class OrdersController {
  constructor(private readonly work: Work) {}

  @Get('orders/:name')
  @Locked()
  async request(@Param('name') name: string): Promise<string> {
    await this.work.query();
    tools.verifyRequestContext(`/orders/${name}`);
    return name;
  }

  @Locked()
  @MessagePattern('order')
  async message(@Payload() name: string): Promise<string> {
    await this.work.query();
    return name;
  }

  /** Takes its lock while Nest waits for the HTTP server to close. */
  @Get('last')
  async lastRequest(): Promise<void> {
    reach('last request received');
    await reached('server closing');
    await this.work.perform('last request');
  }
}
