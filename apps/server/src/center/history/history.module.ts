import { Module } from '@nestjs/common';
import { HistoryController } from './history.controller.js';
import { HistoryService } from './history.service.js';
import { ReleaseDigests } from './release-digests.js';

@Module({
  controllers: [HistoryController],
  providers: [HistoryService, ReleaseDigests],
  exports: [ReleaseDigests],
})
export class HistoryModule {}
