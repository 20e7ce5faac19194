import { type DynamicModule } from '@nestjs/common';
import { APP_FILTER } from '@nestjs/core';
import { SentryGlobalFilter, SentryModule } from '@sentry/nestjs/setup';

export const imports: DynamicModule[] = [
  SentryModule.forRoot(),
  { module: class SentryFilterModule {}, providers: [{ provide: APP_FILTER, useClass: SentryGlobalFilter }] },
];
