import { Module } from '@nestjs/common';
import { StoreModule } from '../../platform/store/store.module.js';
import { ConfiguredPrefixes } from './configured-prefixes.js';
import { CoordinationController } from './coordination.controller.js';
import { DiscoveryService } from './discovery.service.js';
import { ForceReleaseService } from './force-release.service.js';
import { HolderHistory } from './holder-history.js';
import { KeyPrefixService } from './key-prefix.service.js';
import { NameFinder } from './name-finder.js';
import { QueueDetails } from './queue-details.js';
import { QueueService } from './queue.service.js';
import { RevisionTimes } from './revision-times.js';

@Module({
  imports: [StoreModule],
  controllers: [CoordinationController],
  providers: [
    ConfiguredPrefixes,
    DiscoveryService,
    ForceReleaseService,
    HolderHistory,
    KeyPrefixService,
    NameFinder,
    QueueDetails,
    QueueService,
    RevisionTimes,
  ],
  exports: [ConfiguredPrefixes, NameFinder, QueueService],
})
export class CoordinationModule {}
