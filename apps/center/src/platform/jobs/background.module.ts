import { Module } from '@nestjs/common';
import { Drivers } from './drivers.js';

@Module({
  providers: [Drivers],
  exports: [Drivers],
})
export class BackgroundModule {}
