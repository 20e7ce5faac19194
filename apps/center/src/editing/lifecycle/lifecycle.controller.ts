import { type CloneProgress, type DeletedObject, type RemainingKeys } from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { CloneService } from './clone.service.js';
import { DeletionService } from './deletion.service.js';
import { CloneDto } from './lifecycle.dto.js';

/** Clones, deletes, restores and purges environments, apps and namespaces. */
@ApiTags('names')
@Controller('api/v1')
export class LifecycleController {
  constructor(
    private readonly clones: CloneService,
    private readonly deletions: DeletionService,
  ) {}

  @Get('deleted')
  deleted(@Caller() principal: Principal): Promise<readonly DeletedObject[]> {
    return this.deletions.list(principal);
  }

  @Post('envs/:env/clone')
  cloneEnv(
    @Author() principal: Principal,
    @Param('env') env: string,
    @Body() step: CloneDto,
  ): Promise<CloneProgress> {
    return this.clones.clone(principal, { kind: 'env', env }, step);
  }

  @Delete('envs/:env')
  deleteEnv(@Author() principal: Principal, @Param('env') env: string): Promise<DeletedObject> {
    return this.deletions.delete(principal, { kind: 'env', env });
  }

  @Post('envs/:env/restore')
  @HttpCode(204)
  restoreEnv(@Author() principal: Principal, @Param('env') env: string): Promise<void> {
    return this.deletions.restore(principal, { kind: 'env', env });
  }

  @Post('envs/:env/purge')
  @HttpCode(204)
  purgeEnv(@Author() principal: Principal, @Param('env') env: string): Promise<void> {
    return this.deletions.purge(principal, { kind: 'env', env });
  }

  @Post('apps/:app/clone')
  cloneApp(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Body() step: CloneDto,
  ): Promise<CloneProgress> {
    return this.clones.clone(principal, { kind: 'app', app }, step);
  }

  @Delete('apps/:app')
  deleteApp(@Author() principal: Principal, @Param('app') app: string): Promise<DeletedObject> {
    return this.deletions.delete(principal, { kind: 'app', app });
  }

  @Post('apps/:app/restore')
  @HttpCode(204)
  restoreApp(@Author() principal: Principal, @Param('app') app: string): Promise<void> {
    return this.deletions.restore(principal, { kind: 'app', app });
  }

  @Get('apps/:app/remaining-keys')
  remainingKeys(@Caller() principal: Principal, @Param('app') app: string): Promise<RemainingKeys> {
    return this.deletions.remainingKeys(principal, app);
  }

  @Post('apps/:app/purge')
  @HttpCode(204)
  purgeApp(@Author() principal: Principal, @Param('app') app: string): Promise<void> {
    return this.deletions.purge(principal, { kind: 'app', app });
  }

  @Post('apps/:app/namespaces/:namespace/clone')
  cloneNamespace(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Param('namespace') namespace: string,
    @Body() step: CloneDto,
  ): Promise<CloneProgress> {
    return this.clones.clone(principal, { kind: 'namespace', app, namespace }, step);
  }

  @Delete('apps/:app/namespaces/:namespace')
  deleteNamespace(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Param('namespace') namespace: string,
  ): Promise<DeletedObject> {
    return this.deletions.delete(principal, { kind: 'namespace', app, namespace });
  }

  @Post('apps/:app/namespaces/:namespace/restore')
  @HttpCode(204)
  restoreNamespace(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Param('namespace') namespace: string,
  ): Promise<void> {
    return this.deletions.restore(principal, { kind: 'namespace', app, namespace });
  }

  @Post('apps/:app/namespaces/:namespace/purge')
  @HttpCode(204)
  purgeNamespace(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Param('namespace') namespace: string,
  ): Promise<void> {
    return this.deletions.purge(principal, { kind: 'namespace', app, namespace });
  }
}
