import { Module } from '@nestjs/common';
import { LiveRows } from './live-rows.js';

@Module({
  providers: [LiveRows],
  exports: [LiveRows],
})
export class StoreModule {}
