import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { BegunChecks } from './begun-checks.js';
import { CandidateChecks } from './candidate-checks.js';
import { CheckExchange } from './check-exchange.js';
import { GroupChecks } from './group-checks.js';
import { PreflightCheck } from './preflight-check.js';
import { ResourceChecks } from './resource-checks.js';

/** Has no routes: releases, rollbacks and their dry runs return the result. */
@Module({
  imports: [DeclaredModule, StoreModule, InstanceModule],
  providers: [BegunChecks, CandidateChecks, CheckExchange, GroupChecks, PreflightCheck, ResourceChecks],
  exports: [CheckExchange, PreflightCheck],
})
export class PreflightModule {}
