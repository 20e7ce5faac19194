import {
  type JobRunRequest,
  type NamePage,
  type ScheduledJob,
  type ScheduledJobDetail,
} from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Post, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { ScheduledJobIdDto, ScheduledJobQueryDto } from './scheduled-job.dto.js';
import { ScheduledJobService } from './scheduled-job.service.js';

/** The scheduled jobs of applications. */
@ApiTags('scheduled-jobs')
@Controller('api/v1/scheduled-jobs')
export class ScheduledJobController {
  constructor(private readonly jobs: ScheduledJobService) {}

  @Get()
  list(
    @Caller() principal: Principal,
    @Query() query: ScheduledJobQueryDto,
  ): Promise<NamePage<ScheduledJob>> {
    return this.jobs.list(principal, query);
  }

  @Get('runs')
  get(@Caller() principal: Principal, @Query() { id }: ScheduledJobIdDto): Promise<ScheduledJobDetail> {
    return this.jobs.get(principal, id);
  }

  @Post('runs')
  @HttpCode(200)
  run(@Author() principal: Principal, @Body() { id }: ScheduledJobIdDto): Promise<JobRunRequest> {
    return this.jobs.run(principal, id);
  }

  @Delete()
  @HttpCode(204)
  remove(@Author() principal: Principal, @Body() { id }: ScheduledJobIdDto): Promise<void> {
    return this.jobs.remove(principal, id);
  }
}
