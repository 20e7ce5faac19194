import { type AppRights, type AppToken, type NewAppToken } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { CreateAppTokenDto } from './token.dto.js';
import { TokenService } from './token.service.js';

/** The tokens of apps. */
@ApiTags('securing')
@Controller('api/v1')
export class TokenController {
  constructor(private readonly service: TokenService) {}

  @Get('envs/:env/apps/:app/rights')
  rights(
    @Caller() principal: Principal,
    @Param('env') env: string,
    @Param('app') app: string,
  ): Promise<AppRights> {
    return this.service.rightsFor(principal, { env, app });
  }

  @Get('tokens')
  tokens(@Caller() principal: Principal): Promise<readonly AppToken[]> {
    return this.service.list(principal);
  }

  @Post('tokens')
  createToken(@Caller() principal: Principal, @Body() token: CreateAppTokenDto): Promise<NewAppToken> {
    return this.service.create(principal, token);
  }

  @Delete('tokens/:name')
  @HttpCode(204)
  deleteToken(@Caller() principal: Principal, @Param('name') name: string): Promise<void> {
    return this.service.delete(principal, name);
  }
}
