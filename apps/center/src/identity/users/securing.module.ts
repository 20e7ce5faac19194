import { Module } from '@nestjs/common';
import { AuditLogModule } from '../../platform/audit-log/audit-log.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { type CenterOptions, centerOptionsToken } from '../../platform/runtime/center-options.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { FirstAdministrator } from './first-administrator.js';
import { SecuringController } from './securing.controller.js';
import { SecuringService } from './securing.service.js';

@Module({
  imports: [AuditLogModule, MemberModule],
  controllers: [SecuringController],
  providers: [
    SecuringService,
    {
      provide: FirstAdministrator,
      inject: [StoreClient, CenterClock, centerOptionsToken],
      useFactory: (
        client: StoreClient,
        clock: CenterClock,
        { administratorLink: link }: CenterOptions,
      ): FirstAdministrator | undefined =>
        link === undefined ? undefined : new FirstAdministrator(client, link, () => clock.wall()),
    },
  ],
})
export class SecuringModule {}
