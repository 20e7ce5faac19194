import { type EnvPolicy, type VerdictResponse } from '@conclave/center-api';
import { Body, Controller, Get, Param, Patch, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { ProtectedEnvParams } from '../approval/approval.dto.js';
import { EnvPolicyService } from './env-policy.service.js';
import { EnvPolicyDto, VerdictQuery } from './verdict.dto.js';
import { VerdictService } from './verdict.service.js';

/** Whether releases have worked, and what happens by default when they have not. */
@ApiTags('releases')
@Controller('api/v1/envs/:env')
export class VerdictController {
  constructor(
    private readonly verdicts: VerdictService,
    private readonly policies: EnvPolicyService,
  ) {}

  @Get('apps/:app/namespaces/:namespace/verdict')
  verdict(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Query() { release }: VerdictQuery,
  ): Promise<VerdictResponse> {
    return this.verdicts.read(principal, name, release === undefined ? undefined : BigInt(release));
  }

  @Get('policy')
  policy(@Caller() principal: Principal, @Param() { env }: ProtectedEnvParams): Promise<EnvPolicy> {
    return this.policies.read(principal, env);
  }

  @Patch('policy')
  changePolicy(
    @Author() principal: Principal,
    @Param() { env }: ProtectedEnvParams,
    @Body() change: EnvPolicyDto,
  ): Promise<EnvPolicy> {
    return this.policies.change(principal, env, change);
  }
}
