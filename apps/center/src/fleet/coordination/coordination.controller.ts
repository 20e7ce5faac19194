import {
  type ElectionDetail,
  type KeyPrefixes,
  type NamePage,
  type Queue,
  type ServiceEndpoint,
} from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Post, Query } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import {
  EnvQueryDto,
  ForceReleaseDto,
  KeyPrefixDto,
  NameQueryDto,
  QueueIdDto,
  QueueQueryDto,
} from './coordination.dto.js';
import { DiscoveryService } from './discovery.service.js';
import { ForceReleaseService } from './force-release.service.js';
import { KeyPrefixService } from './key-prefix.service.js';
import { QueueService } from './queue.service.js';

/** Locks, elections and services. */
@ApiTags('coordination')
@Controller('api/v1')
export class CoordinationController {
  constructor(
    private readonly queues: QueueService,
    private readonly releases: ForceReleaseService,
    private readonly discovery: DiscoveryService,
    private readonly prefixes: KeyPrefixService,
  ) {}

  @Get('locks')
  locks(@Caller() principal: Principal, @Query() query: QueueQueryDto): Promise<NamePage<Queue>> {
    return this.queues.locks(principal, query);
  }

  @Get('locks/queue')
  lock(@Caller() principal: Principal, @Query() { id }: QueueIdDto): Promise<Queue> {
    return this.queues.lock(principal, id);
  }

  @Get('locks/long-held')
  longHeldLocks(@Caller() principal: Principal, @Query() { env }: EnvQueryDto): Promise<readonly Queue[]> {
    return this.queues.longHeld(principal, env);
  }

  @Post('locks/force-release')
  @HttpCode(204)
  forceRelease(@Author() principal: Principal, @Body() request: ForceReleaseDto): Promise<void> {
    return this.releases.releaseLock(principal, request);
  }

  @Get('elections')
  elections(@Caller() principal: Principal, @Query() query: QueueQueryDto): Promise<NamePage<Queue>> {
    return this.queues.elections(principal, query);
  }

  @Get('elections/queue')
  election(@Caller() principal: Principal, @Query() { id }: QueueIdDto): Promise<ElectionDetail> {
    return this.queues.election(principal, id);
  }

  @Post('elections/step-down')
  @HttpCode(204)
  stepDown(@Author() principal: Principal, @Body() request: ForceReleaseDto): Promise<void> {
    return this.releases.stepDown(principal, request);
  }

  @Get('services')
  services(@Caller() principal: Principal, @Query() query: NameQueryDto): Promise<NamePage<ServiceEndpoint>> {
    return this.discovery.list(principal, query);
  }

  @Get('key-prefixes')
  keyPrefixes(@Caller() principal: Principal): Promise<KeyPrefixes> {
    return this.prefixes.list(principal);
  }

  @Post('key-prefixes')
  @HttpCode(200)
  addKeyPrefix(@Author() principal: Principal, @Body() { prefix }: KeyPrefixDto): Promise<KeyPrefixes> {
    return this.prefixes.add(principal, prefix);
  }

  @Delete('key-prefixes')
  removeKeyPrefix(@Author() principal: Principal, @Body() { prefix }: KeyPrefixDto): Promise<KeyPrefixes> {
    return this.prefixes.remove(principal, prefix);
  }
}
