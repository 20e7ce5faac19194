import { Module } from '@nestjs/common';
import { DeclaredModule } from '../../fleet/declared/declared.module.js';
import { InstanceModule } from '../../fleet/instance/instance.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { KeysModule } from '../keys/keys.module.js';
import { Changes } from './changes.js';
import { ReleaseChains } from './release-chains.js';
import { ReleaseDigests } from './release-digests.js';

@Module({
  imports: [DeclaredModule, InstanceModule, KeysModule, StoreModule],
  providers: [Changes, ReleaseChains, ReleaseDigests],
  exports: [Changes, ReleaseChains, ReleaseDigests],
})
export class ChangesModule {}
