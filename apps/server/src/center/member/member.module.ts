import { Module } from '@nestjs/common';
import { MemberAccounts } from './accounts.js';
import { StoreClients } from './store-clients.js';
import { StoreUsers } from './store-users.js';

@Module({
  providers: [MemberAccounts, StoreClients, StoreUsers],
  exports: [MemberAccounts, StoreClients, StoreUsers],
})
export class MemberModule {}
