import { Module } from '@nestjs/common';
import { AccessModule } from '../../platform/access/access.module.js';
import { LifecycleModule } from '../../editing/lifecycle/lifecycle.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ConfigRenderer } from './config-renderer.js';
import { DeletedReads } from './deleted-reads.js';
import { DeliveryController } from './delivery.controller.js';
import { DeliveryService } from './delivery.service.js';
import { KeyPermissions } from './key-permissions.js';
import { ReaderLogins } from './reader-logins.js';
import { ReleaseSnapshots } from './release-snapshots.js';
import { WaitingPolls } from './waiting-polls.js';

@Module({
  imports: [AccessModule, LifecycleModule, MemberModule, StoreModule],
  controllers: [DeliveryController],
  providers: [
    ConfigRenderer,
    DeletedReads,
    DeliveryService,
    KeyPermissions,
    ReaderLogins,
    ReleaseSnapshots,
    WaitingPolls,
  ],
})
export class DeliveryModule {}
