import { type SearchResult } from '@conclave/center-api';
import { Controller, Get, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { SearchQueryDto } from './search.dto.js';
import { SearchService } from './search.service.js';

/** Searches names, values and releases. */
@ApiTags('search')
@Controller('api/v1')
export class SearchController {
  constructor(private readonly service: SearchService) {}

  @Get('search')
  search(@Caller() principal: Principal, @Query() query: SearchQueryDto): Promise<SearchResult> {
    return this.service.find(principal, query);
  }
}
