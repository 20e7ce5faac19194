import { Module } from '@nestjs/common';
import { MemberModule } from '../../platform/member/member.module.js';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { FirstAdministrator } from './first-administrator.js';
import { SecuringController } from './securing.controller.js';
import { SecuringService } from './securing.service.js';

@Module({
  imports: [MemberModule],
  controllers: [SecuringController],
  providers: [
    SecuringService,
    {
      provide: FirstAdministrator,
      inject: [StoreClient, StoreWriter, CenterClock, centerOptionsToken],
      useFactory: (
        client: StoreClient,
        writer: StoreWriter,
        clock: CenterClock,
        { administratorLink: link }: CenterOptions,
      ): FirstAdministrator | undefined =>
        link === undefined ? undefined : new FirstAdministrator(client, writer, link, () => clock.wall()),
    },
  ],
})
export class SecuringModule {}
