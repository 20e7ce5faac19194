import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ReleaseModule } from '../direct/release.module.js';
import { EvidenceModule } from '../evidence/evidence.module.js';
import { EnvPolicyService } from './env-policy.service.js';
import { VerdictDriver } from './verdict-driver.js';
import { VerdictWrites } from './verdict-writes.js';
import { VerdictController } from './verdict.controller.js';
import { VerdictService } from './verdict.service.js';

@Module({
  imports: [CatalogueModule, EvidenceModule, InstanceModule, ReleaseModule, StoreModule],
  controllers: [VerdictController],
  providers: [EnvPolicyService, VerdictDriver, VerdictService, VerdictWrites],
})
export class VerdictModule {}
