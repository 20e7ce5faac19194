import { type CenterInfo } from '@conclave/center-api';
import { Controller, Get } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../platform/access/decorators.js';
import { Principal } from '../platform/access/principal.js';
import { InfoService } from './info.service.js';

/** The version and limits of this center. */
@ApiTags('names')
@Controller('api/v1')
export class InfoController {
  constructor(private readonly service: InfoService) {}

  @Get('info')
  info(@Caller() principal: Principal): Promise<CenterInfo> {
    return this.service.read(principal);
  }
}
