import { type Rollout, type RolloutPreview } from '@conclave/center-api';
import { Body, Controller, Get, HttpCode, Param, Post, Query } from '@nestjs/common';
import { ApiBody, ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { OverridesDto } from '../direct/release.dto.js';
import { CreateRolloutDto, PreviewRolloutDto, RolloutParams, RolloutQuery } from './rollout.dto.js';
import { RolloutService } from './rollout.service.js';

/** Gray releases and staged rollouts. */
@ApiTags('rollouts')
@Controller('api/v1')
export class RolloutController {
  constructor(private readonly service: RolloutService) {}

  @Get('rollouts')
  list(@Caller() principal: Principal, @Query() { env }: RolloutQuery): Promise<readonly Rollout[]> {
    return this.service.list(principal, env);
  }

  @Post('rollouts')
  start(@Author() principal: Principal, @Body() rollout: CreateRolloutDto): Promise<Rollout> {
    return this.service.start(principal, rollout);
  }

  @Post('rollouts/preview')
  @HttpCode(200)
  preview(@Caller() principal: Principal, @Body() preview: PreviewRolloutDto): Promise<RolloutPreview> {
    return this.service.preview(principal, preview);
  }

  @Get('envs/:env/rollouts/:id')
  get(@Caller() principal: Principal, @Param() name: RolloutParams): Promise<Rollout> {
    return this.service.get(principal, name);
  }

  @Post('envs/:env/rollouts/:id/pause')
  @HttpCode(200)
  pause(@Author() principal: Principal, @Param() name: RolloutParams): Promise<Rollout> {
    return this.service.pause(principal, name);
  }

  @Post('envs/:env/rollouts/:id/resume')
  @HttpCode(200)
  resume(@Author() principal: Principal, @Param() name: RolloutParams): Promise<Rollout> {
    return this.service.resume(principal, name);
  }

  @Post('envs/:env/rollouts/:id/promote')
  @ApiBody({ type: OverridesDto, required: false })
  @HttpCode(200)
  promote(
    @Author() principal: Principal,
    @Param() name: RolloutParams,
    @Body() overrides: OverridesDto,
  ): Promise<Rollout> {
    return this.service.promote(principal, name, overrides);
  }

  @Post('envs/:env/rollouts/:id/abort')
  @HttpCode(200)
  abort(@Author() principal: Principal, @Param() name: RolloutParams): Promise<Rollout> {
    return this.service.abort(principal, name);
  }
}
