import { type PrivateLink } from '@conclave/center-api';
import { Body, Controller, Get, Param, Put, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { DecideLinkDto, LinkParams, LinksQuery } from './sharing.dto.js';
import { SharingService } from './sharing.service.js';

/** Links from other apps to private namespaces. */
@ApiTags('sharing')
@Controller('api/v1')
export class SharingController {
  constructor(private readonly sharing: SharingService) {}

  @Get('private-links')
  privateLinks(
    @Caller() principal: Principal,
    @Query() { env }: LinksQuery,
  ): Promise<readonly PrivateLink[]> {
    return this.sharing.links(principal, env);
  }

  @Put('envs/:env/apps/:app/namespaces/:namespace/links/:dependent')
  decideLink(
    @Author() principal: Principal,
    @Param() { dependent, ...base }: LinkParams,
    @Body() { decision }: DecideLinkDto,
  ): Promise<PrivateLink> {
    return this.sharing.decide(principal, base, dependent, decision);
  }
}
