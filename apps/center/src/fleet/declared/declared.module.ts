import { Module } from '@nestjs/common';
import { InstanceModule } from '../instance/instance.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { BuildRetention } from './build-retention.js';
import { DeclaredBuilds } from './declared-builds.js';
import { DeclaredSecrets } from './declared-secrets.js';
import { DeclaredTypes } from './declared-types.js';
import { DeclaredUse } from './declared-use.js';
import { DeclaredController } from './declared.controller.js';
import { DeclaredService } from './declared.service.js';

@Module({
  imports: [InstanceModule, StoreModule],
  controllers: [DeclaredController],
  providers: [BuildRetention, DeclaredBuilds, DeclaredSecrets, DeclaredService, DeclaredTypes, DeclaredUse],
  exports: [DeclaredSecrets, DeclaredService, DeclaredTypes, DeclaredUse],
})
export class DeclaredModule {}
