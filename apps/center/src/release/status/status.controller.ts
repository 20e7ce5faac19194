import { type Status } from '@conclave/center-api';
import { Controller, Get, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { StatusQueryDto } from './status.dto.js';
import { StatusService } from './status.service.js';

/** What needs attention. */
@ApiTags('cluster')
@Controller('api/v1')
export class StatusController {
  constructor(private readonly service: StatusService) {}

  @Get('status')
  status(@Caller() principal: Principal, @Query() { env }: StatusQueryDto): Promise<Status> {
    return this.service.read(principal, env);
  }
}
