import { Module } from '@nestjs/common';
import { APP_GUARD, APP_INTERCEPTOR } from '@nestjs/core';
import { Accounts } from '../member/accounts.js';
import { MemberModule } from '../member/member.module.js';
import { type CenterOptions, centerOptionsToken } from '../runtime/center-options.js';
import { Member } from '../runtime/runtime.js';
import { AccessGuard } from './access.guard.js';
import { Access } from './access.js';
import { IdentityRows } from './identity-rows.js';
import { LinkedAccounts } from './linked-accounts.js';
import { OwnPagesGuard } from './own-pages.guard.js';
import { Principals } from './principals.js';
import { Profiles } from './profiles.js';
import { RequestClientInterceptor } from './request-client.interceptor.js';
import { SessionController } from './session.controller.js';
import { Sessions } from './sessions.js';

@Module({
  imports: [MemberModule],
  controllers: [SessionController],
  providers: [
    IdentityRows,
    LinkedAccounts,
    Principals,
    Profiles,
    Sessions,
    {
      provide: Access,
      inject: [Member, Accounts, Sessions, Principals, IdentityRows, centerOptionsToken],
      useFactory: (
        member: Member,
        accounts: Accounts,
        sessions: Sessions,
        principals: Principals,
        rows: IdentityRows,
        options: CenterOptions,
      ): Access =>
        new Access(
          member.isPresent ? accounts : undefined,
          sessions,
          principals,
          rows,
          options.administratorLink,
        ),
    },
    // Guards run in this order: a request from another site is rejected before its credentials are checked.
    {
      provide: APP_GUARD,
      inject: [centerOptionsToken],
      useFactory: ({ publicHosts = [] }: CenterOptions): OwnPagesGuard => new OwnPagesGuard(publicHosts),
    },
    { provide: APP_GUARD, useClass: AccessGuard },
    { provide: APP_INTERCEPTOR, useClass: RequestClientInterceptor },
  ],
  exports: [Access, IdentityRows, LinkedAccounts, Profiles, Sessions],
})
export class AccessModule {}
