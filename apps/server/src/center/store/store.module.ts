import { Module } from '@nestjs/common';
import { LiveRows } from './live-rows.js';
import { Tombstones } from './tombstones.js';

@Module({
  providers: [LiveRows, Tombstones],
  exports: [LiveRows, Tombstones],
})
export class StoreModule {}
