import { Module } from '@nestjs/common';
import { AccessModule } from '../../platform/access/access.module.js';
import { AuditLogModule } from '../../platform/audit-log/audit-log.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { UsersController } from './users.controller.js';
import { UsersService } from './users.service.js';

@Module({
  imports: [AccessModule, AuditLogModule, MemberModule],
  controllers: [UsersController],
  providers: [UsersService],
})
export class UsersModule {}
