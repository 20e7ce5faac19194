import { type ActivityEntry } from '@conclave/center-api';
import { Controller, Get, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { ActivityQuery } from './activity.dto.js';
import { ActivityService } from './activity.service.js';

/** The newest actions in an environment. */
@ApiTags('releases')
@Controller('api/v1')
export class ActivityController {
  constructor(private readonly service: ActivityService) {}

  @Get('activity')
  activity(
    @Caller() principal: Principal,
    @Query() { env, ...page }: ActivityQuery,
  ): Promise<readonly ActivityEntry[]> {
    return this.service.list(principal, env, page);
  }
}
