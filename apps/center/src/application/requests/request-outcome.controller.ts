import { type RequestOutcome } from '@conclave/center-api';
import { Controller, HttpCode, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { type Principal } from '../../platform/access/principal.js';
import { RequestParams } from './request-outcome.dto.js';
import { RequestOutcomeService } from './request-outcome.service.js';

/** The outcome of a write whose response was lost. */
@ApiTags('requests')
@Controller('api/v1/requests')
export class RequestOutcomeController {
  constructor(private readonly service: RequestOutcomeService) {}

  @Post(':id/outcome')
  @HttpCode(200)
  resolve(@Caller() principal: Principal, @Param() { id }: RequestParams): Promise<RequestOutcome> {
    return this.service.resolve(principal, id);
  }
}
