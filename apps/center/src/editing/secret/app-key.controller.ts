import { type AppKeys, type RetiredKeys, type RevealedAppKey } from '@conclave/center-api';
import { Body, Controller, Get, HttpCode, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { AppKeyService } from './app-key.service.js';
import { AddAppKeyDto, RetireAppKeysDto } from './secret.dto.js';

/** The keys of an app in one environment. */
@ApiTags('secrets')
@Controller('api/v1/envs/:env/apps/:app/keys')
export class AppKeyController {
  constructor(private readonly keys: AppKeyService) {}

  @Get()
  appKeys(
    @Caller() principal: Principal,
    @Param('env') env: string,
    @Param('app') app: string,
  ): Promise<AppKeys> {
    return this.keys.list(principal, { env, app });
  }

  @Post('reveal')
  @HttpCode(200)
  revealAppKey(
    @Author() principal: Principal,
    @Param('env') env: string,
    @Param('app') app: string,
  ): Promise<RevealedAppKey> {
    return this.keys.reveal(principal, { env, app });
  }

  @Post('rotate')
  @HttpCode(200)
  rotateAppKey(
    @Author() principal: Principal,
    @Param('env') env: string,
    @Param('app') app: string,
  ): Promise<RevealedAppKey> {
    return this.keys.rotate(principal, { env, app });
  }

  @Post('add')
  @HttpCode(200)
  addAppKey(
    @Author() principal: Principal,
    @Param('env') env: string,
    @Param('app') app: string,
    @Body() key: AddAppKeyDto,
  ): Promise<AppKeys> {
    return this.keys.add(principal, { env, app }, key);
  }

  @Post('retire')
  @HttpCode(200)
  retireAppKeys(
    @Author() principal: Principal,
    @Param('env') env: string,
    @Param('app') app: string,
    @Body() retire: RetireAppKeysDto,
  ): Promise<RetiredKeys> {
    return this.keys.retire(principal, { env, app }, retire);
  }
}
