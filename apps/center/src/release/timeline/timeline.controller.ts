import { type Timeline, type TimelineRelease } from '@conclave/center-api';
import { Controller, Get, Param, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { AppInEnvParams } from '../../platform/dto/app-in-env-params.js';
import { EnvTimelineService } from './env-timeline.service.js';
import { InheritedChangesQuery, TimelineQueryDto } from './timeline.dto.js';
import { TimelineService } from './timeline.service.js';

/** What has changed in an environment or for an app, including the changes that it inherits. */
@ApiTags('releases')
@Controller('api/v1')
export class TimelineController {
  constructor(
    private readonly service: TimelineService,
    private readonly envs: EnvTimelineService,
  ) {}

  @Get('envs/:env/timeline')
  envTimeline(
    @Caller() principal: Principal,
    @Param('env') env: string,
    @Query() query: TimelineQueryDto,
  ): Promise<Timeline> {
    return this.envs.read(principal, env, query);
  }

  @Get('envs/:env/apps/:app/timeline')
  timeline(
    @Caller() principal: Principal,
    @Param() app: AppInEnvParams,
    @Query() query: TimelineQueryDto,
  ): Promise<Timeline> {
    return this.service.read(principal, app, query);
  }

  @Get('inherited-changes')
  inheritedChanges(
    @Caller() principal: Principal,
    @Query() { env }: InheritedChangesQuery,
  ): Promise<readonly TimelineRelease[]> {
    return this.envs.inherited(principal, env);
  }
}
