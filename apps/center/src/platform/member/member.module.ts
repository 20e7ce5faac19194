import { Module } from '@nestjs/common';
import { CenterClock, Member, StoreClient } from '../runtime/runtime.js';
import { Accounts, MemberAccounts } from './accounts.js';
import { RemoteAccounts } from './remote-accounts.js';
import { StoreClients } from './store-clients.js';
import { StoreUsers } from './store-users.js';
import { TokenAccess } from './token-access.js';

@Module({
  providers: [
    {
      provide: Accounts,
      inject: [Member, StoreClient, CenterClock],
      useFactory: (member: Member, client: StoreClient, clock: CenterClock): Accounts =>
        member.remote === undefined
          ? new MemberAccounts(member)
          : new RemoteAccounts(client.cluster, member.remote, clock),
    },
    StoreClients,
    StoreUsers,
    TokenAccess,
  ],
  exports: [Accounts, StoreClients, StoreUsers, TokenAccess],
})
export class MemberModule {}
