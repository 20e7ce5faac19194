import { Module } from '@nestjs/common';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { PreflightModule } from '../../pipeline/preflight/preflight.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { EvidenceSources } from './evidence-sources.js';
import { RequestProbes } from './request-probes.js';
import { SignsOfLife } from './signs-of-life.js';

@Module({
  imports: [InstanceModule, PreflightModule, StoreModule],
  providers: [EvidenceSources, RequestProbes, SignsOfLife],
  exports: [EvidenceSources],
})
export class EvidenceModule {}
