import { Module } from '@nestjs/common';
import { MemberModule } from '../member/member.module.js';
import { ExtendsGrants } from './extends-grants.js';

@Module({
  imports: [MemberModule],
  providers: [ExtendsGrants],
  exports: [ExtendsGrants],
})
export class SharingModule {}
