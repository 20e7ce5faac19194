import { Module } from '@nestjs/common';
import { AccessModule } from '../../platform/access/access.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { UsersController } from './users.controller.js';
import { UsersService } from './users.service.js';

@Module({
  imports: [AccessModule, MemberModule],
  controllers: [UsersController],
  providers: [UsersService],
})
export class UsersModule {}
