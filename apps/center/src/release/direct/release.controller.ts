import { type ReleaseOutcome } from '@conclave/center-api';
import { Body, Controller, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { CreateReleaseDto, CreateRollbackDto } from './release.dto.js';
import { ReleaseService } from './release.service.js';
import { RollbackService } from './rollback.service.js';

/** Releases and rollbacks of one or several namespaces. */
@ApiTags('releases')
@Controller('api/v1')
export class ReleaseController {
  constructor(
    private readonly releases: ReleaseService,
    private readonly rollbacks: RollbackService,
  ) {}

  @Post('releases')
  release(@Author() principal: Principal, @Body() release: CreateReleaseDto): Promise<ReleaseOutcome> {
    return this.releases.release(principal, release);
  }

  @Post('rollbacks')
  rollback(@Author() principal: Principal, @Body() rollback: CreateRollbackDto): Promise<ReleaseOutcome> {
    return this.rollbacks.rollback(principal, rollback);
  }
}
