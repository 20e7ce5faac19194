import { type PastConfig, type ReleaseDetail, type ReleaseSummary } from '@conclave/center-api';
import { Controller, Get, Param, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { AgainstQuery, PastQuery, ReleaseParams, ReleasesQuery } from './history.dto.js';
import { HistoryService } from './history.service.js';
import { PastConfigService } from './past-config.service.js';

/** The retained releases of one namespace. */
@ApiTags('namespaces')
@Controller('api/v1/envs/:env/apps/:app/namespaces/:namespace')
export class HistoryController {
  constructor(
    private readonly history: HistoryService,
    private readonly pastConfig: PastConfigService,
  ) {}

  @Get('past')
  past(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Query() when: PastQuery,
  ): Promise<PastConfig> {
    return this.pastConfig.read(principal, name, when);
  }

  @Get('releases')
  releases(
    @Caller() principal: Principal,
    @Param() name: NamespaceParams,
    @Query() { before, ...query }: ReleasesQuery,
  ): Promise<readonly ReleaseSummary[]> {
    const page = before === undefined ? {} : { before: BigInt(before) };
    return this.history.releases(principal, name, { ...page, ...query });
  }

  @Get('releases/:release')
  release(
    @Caller() principal: Principal,
    @Param() { release, ...name }: ReleaseParams,
    @Query() { against }: AgainstQuery,
  ): Promise<ReleaseDetail> {
    return this.history.release(
      principal,
      name,
      BigInt(release),
      against === undefined ? against : BigInt(against),
    );
  }
}
