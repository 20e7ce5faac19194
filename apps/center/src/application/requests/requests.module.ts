import { Module } from '@nestjs/common';
import { APP_INTERCEPTOR } from '@nestjs/core';
import { RecentResponses } from './recent-responses.js';
import { RequestOutcomeController } from './request-outcome.controller.js';
import { RequestOutcomeService } from './request-outcome.service.js';
import { WriteRequestInterceptor } from './write-request.interceptor.js';

@Module({
  controllers: [RequestOutcomeController],
  providers: [
    RecentResponses,
    RequestOutcomeService,
    { provide: APP_INTERCEPTOR, useClass: WriteRequestInterceptor },
  ],
})
export class RequestsModule {}
