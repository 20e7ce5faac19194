import { type AuditPage } from '@conclave/center-api';
import { Controller, Get, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { AuditQueryDto } from './audit.dto.js';
import { AuditService } from './audit.service.js';

/** Searches the audit log. */
@ApiTags('search')
@Controller('api/v1')
export class AuditController {
  constructor(private readonly service: AuditService) {}

  @Get('audit')
  audit(@Caller() principal: Principal, @Query() query: AuditQueryDto): Promise<AuditPage> {
    return this.service.find(principal, query);
  }
}
