import { Module } from '@nestjs/common';
import { CatalogueModule } from '../../catalogue/catalogue.module.js';
import { MemberModule } from '../../platform/member/member.module.js';
import { StoreModule } from '../../platform/store/store.module.js';
import { AppRightsFinder } from './app-rights.js';
import { GrantRecords } from './grant-records.js';
import { RejectedLoginController } from './rejected-login.controller.js';
import { RejectedLoginService } from './rejected-login.service.js';
import { StoreAddresses } from './store-addresses.js';
import { TokenController } from './token.controller.js';
import { TokenService } from './token.service.js';

@Module({
  imports: [CatalogueModule, MemberModule, StoreModule],
  controllers: [TokenController, RejectedLoginController],
  providers: [AppRightsFinder, GrantRecords, RejectedLoginService, StoreAddresses, TokenService],
  exports: [RejectedLoginService],
})
export class TokenModule {}
