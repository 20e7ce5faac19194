import { Module } from '@nestjs/common';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { CheckExchange } from './check-exchange.js';
import { PreflightCheck } from './preflight-check.js';

/** Has no routes: releases, rollbacks and their dry runs return the result. */
@Module({
  imports: [InstanceModule],
  providers: [CheckExchange, PreflightCheck],
  exports: [PreflightCheck],
})
export class PreflightModule {}
