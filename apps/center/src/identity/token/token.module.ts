import { Module } from '@nestjs/common';
import { AuditLogModule } from '../../platform/audit-log/audit-log.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { AppRightsFinder } from './app-rights.js';
import { GrantRecords } from './grant-records.js';
import { TokenController } from './token.controller.js';
import { TokenService } from './token.service.js';

@Module({
  imports: [AuditLogModule, MemberModule, StoreModule],
  controllers: [TokenController],
  providers: [AppRightsFinder, GrantRecords, TokenService],
})
export class TokenModule {}
