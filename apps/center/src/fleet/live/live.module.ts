import { Module } from '@nestjs/common';
import { AccessModule } from '../../platform/access/access.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { InstanceModule } from '../instance/instance.module.js';
import { JournalModule } from '../journal/journal.module.js';
import { LiveSocket } from './live-socket.js';
import { LiveService } from './live.service.js';

@Module({
  imports: [AccessModule, InstanceModule, JournalModule, StoreModule],
  providers: [LiveService, LiveSocket],
})
export class LiveModule {}
