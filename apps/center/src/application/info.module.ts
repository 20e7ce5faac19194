import { Module } from '@nestjs/common';
import { KeysModule } from '../pipeline/keys/keys.module.js';
import { InfoController } from './info.controller.js';
import { InfoService } from './info.service.js';

@Module({
  imports: [KeysModule],
  controllers: [InfoController],
  providers: [InfoService],
})
export class InfoModule {}
