import { type RestoreOutcome, type RestoreOverride } from '@conclave/center-api';
import { Body, Controller, Get, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { AppInEnvParams } from '../../platform/dto/app-in-env-params.js';
import { OverrideService } from './override.service.js';
import { CreateRestoreDto } from './restore.dto.js';
import { RestoreService } from './restore.service.js';

/** Restores of an app to an earlier time, and the overrides that they leave. */
@ApiTags('releases')
@Controller('api/v1')
export class RestoreController {
  constructor(
    private readonly restores: RestoreService,
    private readonly marks: OverrideService,
  ) {}

  @Post('restores')
  restore(@Author() principal: Principal, @Body() restore: CreateRestoreDto): Promise<RestoreOutcome> {
    return this.restores.restore(principal, restore);
  }

  @Get('envs/:env/apps/:app/overrides')
  overrides(
    @Caller() principal: Principal,
    @Param() app: AppInEnvParams,
  ): Promise<readonly RestoreOverride[]> {
    return this.marks.list(principal, app);
  }
}
