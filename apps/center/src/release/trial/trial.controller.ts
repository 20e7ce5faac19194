import { type Trial } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { CreateTrialDto, TrialParams } from './trial.dto.js';
import { TrialService } from './trial.service.js';

/** Trials: drafts that run on one instance before they are released. */
@ApiTags('trials')
@Controller('api/v1')
export class TrialController {
  constructor(private readonly service: TrialService) {}

  @Get('trials')
  trials(@Caller() principal: Principal, @Query('env') env: string): Promise<readonly Trial[]> {
    return this.service.list(principal, env);
  }

  @Post('trials')
  start(@Author() principal: Principal, @Body() trial: CreateTrialDto): Promise<Trial> {
    return this.service.start(principal, trial);
  }

  @Delete('envs/:env/trials/:trial')
  @HttpCode(204)
  takeBack(@Author() principal: Principal, @Param() { env, trial }: TrialParams): Promise<void> {
    return this.service.takeBack(principal, env, trial);
  }
}
