import { type InstanceExplanation, type KeyExplanation } from '@conclave/center-api';
import { Controller, Get, Param, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { AppInEnvParams } from '../../platform/dto/app-in-env-params.js';
import { ExplainInstanceQuery, ExplainKeyQuery } from './explain.dto.js';
import { ExplainService } from './explain.service.js';

/** The values that instances run, and their sources. */
@ApiTags('instances')
@Controller('api/v1/envs/:env/apps/:app/explain')
export class ExplainController {
  constructor(private readonly service: ExplainService) {}

  @Get('instance')
  explainInstance(
    @Caller() principal: Principal,
    @Param() { env, app }: AppInEnvParams,
    @Query() { instance }: ExplainInstanceQuery,
  ): Promise<InstanceExplanation> {
    return this.service.instance(principal, { env, app, instance });
  }

  @Get('key')
  explainKey(
    @Caller() principal: Principal,
    @Param() app: AppInEnvParams,
    @Query() { path }: ExplainKeyQuery,
  ): Promise<KeyExplanation> {
    return this.service.key(principal, app, path);
  }
}
