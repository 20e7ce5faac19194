import { type RejectedLogins } from '@conclave/center-api';
import { Controller, Get, Query } from '@nestjs/common';
import { ApiQuery, ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { RejectedLoginService } from './rejected-login.service.js';

/** Recent logins with the name of an app token and a wrong password. */
@ApiTags('instances')
@Controller('api/v1')
export class RejectedLoginController {
  constructor(private readonly service: RejectedLoginService) {}

  @Get('rejected-logins')
  @ApiQuery({ name: 'app', required: false })
  rejectedLogins(
    @Caller() principal: Principal,
    @Query('env') env: string,
    @Query('app') app?: string,
  ): Promise<RejectedLogins> {
    return this.service.list(principal, env, app);
  }
}
