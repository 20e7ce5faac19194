import { type DataKeys, type RetiredKeys, type RotatedDataKey } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post, Put } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { DataKeyService } from './data-key.service.js';
import { ReaderParams, RetireDataKeysDto } from './secret.dto.js';

/** The data keys of a namespace. */
@ApiTags('secrets')
@Controller('api/v1/envs/:env/apps/:app/namespaces/:namespace/keys')
export class DataKeyController {
  constructor(private readonly keys: DataKeyService) {}

  @Get()
  dataKeys(
    @Caller() principal: Principal,
    @Param() { env, app, namespace }: NamespaceParams,
  ): Promise<DataKeys> {
    return this.keys.list(principal, { env, app, namespace });
  }

  @Post('rotate')
  @HttpCode(200)
  rotateDataKey(
    @Author() principal: Principal,
    @Param() { env, app, namespace }: NamespaceParams,
  ): Promise<RotatedDataKey> {
    return this.keys.rotate(principal, { env, app, namespace });
  }

  @Post('retire')
  @HttpCode(200)
  retireDataKeys(
    @Author() principal: Principal,
    @Param() { env, app, namespace }: NamespaceParams,
    @Body() retire: RetireDataKeysDto,
  ): Promise<RetiredKeys> {
    return this.keys.retire(principal, { env, app, namespace }, retire);
  }

  @Put('readers/:reader')
  addKeyReader(
    @Author() principal: Principal,
    @Param() { env, app, namespace, reader }: ReaderParams,
  ): Promise<DataKeys> {
    return this.keys.addReader(principal, { env, app, namespace }, reader);
  }

  @Delete('readers/:reader')
  removeKeyReader(
    @Author() principal: Principal,
    @Param() { env, app, namespace, reader }: ReaderParams,
  ): Promise<RotatedDataKey> {
    return this.keys.removeReader(principal, { env, app, namespace }, reader);
  }
}
