import { type Instance, type InstancePage, type Progress, type ReaderSummary } from '@conclave/center-api';
import { Controller, Get, Param, Query } from '@nestjs/common';
import { ApiQuery, ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { InstancePageQueryDto, ReadersQueryDto } from './instance.dto.js';
import { InstanceService } from './instance.service.js';

/** The running instances, and the releases that they have applied. */
@ApiTags('instances')
@Controller('api/v1')
export class InstanceController {
  constructor(private readonly service: InstanceService) {}

  @Get('instances')
  @ApiQuery({ name: 'app', required: false })
  @ApiQuery({
    name: 'missing',
    required: false,
    type: Boolean,
    description: 'Also list instances that ended without announcing a stop.',
  })
  @ApiQuery({
    name: 'problems',
    required: false,
    type: Boolean,
    description: 'Leave out instances that are up to date and have not failed as a leader.',
  })
  instances(
    @Caller() principal: Principal,
    @Query('env') env: string,
    @Query('app') app?: string,
    @Query('missing') missing?: string,
    @Query('problems') problems?: string,
  ): Promise<readonly Instance[]> {
    return this.service.list(principal, env, app, {
      missing: missing === 'true',
      problems: problems === 'true',
    });
  }

  @Get('instances/page')
  instancePage(@Caller() principal: Principal, @Query() query: InstancePageQueryDto): Promise<InstancePage> {
    return this.service.page(principal, query);
  }

  @Get('instances/readers')
  readers(@Caller() principal: Principal, @Query() query: ReadersQueryDto): Promise<ReaderSummary> {
    return this.service.readers(principal, query);
  }

  @Get('progress')
  @ApiQuery({ name: 'app', required: false })
  @ApiQuery({
    name: 'namespaces',
    required: false,
    description: 'List only these, as `app/namespace` separated by commas.',
  })
  progress(
    @Caller() principal: Principal,
    @Query('env') env: string,
    @Query('app') app?: string,
    @Query('namespaces') namespaces?: string,
  ): Promise<readonly Progress[]> {
    const names = namespaces === undefined ? undefined : new Set(String(namespaces).split(','));
    return this.service.allProgress(principal, env, app, names);
  }

  @Get('envs/:env/apps/:app/namespaces/:namespace/progress')
  namespaceProgress(@Caller() principal: Principal, @Param() name: NamespaceParams): Promise<Progress> {
    return this.service.progress(principal, name);
  }
}
