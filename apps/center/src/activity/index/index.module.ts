import { Module } from '@nestjs/common';
import { CenterIndex } from './center-index.js';
import { NewestAudit } from './newest-audit.js';

@Module({
  providers: [CenterIndex, NewestAudit],
  exports: [CenterIndex, NewestAudit],
})
export class IndexModule {}
