import { Module } from '@nestjs/common';
import { GrantRecords } from '../../identity/token/grant-records.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { ExtendsGrants } from './extends-grants.js';
import { GrantRevoker } from './grant-revoker.js';
import { SharingController } from './sharing.controller.js';
import { SharingService } from './sharing.service.js';
import { TokenPermissions } from './token-permissions.js';

@Module({
  imports: [MemberModule, StoreModule],
  controllers: [SharingController],
  providers: [ExtendsGrants, GrantRecords, GrantRevoker, SharingService, TokenPermissions],
  exports: [ExtendsGrants, SharingService],
})
export class SharingModule {}
