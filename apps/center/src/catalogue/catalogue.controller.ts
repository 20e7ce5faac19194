import { type App, type Env, type NamespaceSummary } from '@conclave/center-api';
import { Body, Controller, Get, Param, Patch, Post, Query } from '@nestjs/common';
import { ApiQuery, ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../platform/access/decorators.js';
import { Principal } from '../platform/access/principal.js';
import {
  ChangeAppDto,
  ChangeEnvDto,
  ChangeNamespaceDto,
  CreateAppDto,
  CreateEnvDto,
  CreateNamespaceDto,
} from './catalogue.dto.js';
import { CatalogueService } from './catalogue.service.js';

/** The names of apps, environments and namespaces. */
@ApiTags('names')
@Controller('api/v1')
export class CatalogueController {
  constructor(private readonly catalogue: CatalogueService) {}

  @Get('envs')
  envs(@Caller() principal: Principal): Promise<readonly Env[]> {
    return this.catalogue.envs(principal);
  }

  @Post('envs')
  createEnv(@Author() principal: Principal, @Body() env: CreateEnvDto): Promise<Env> {
    return this.catalogue.createEnv(principal, env);
  }

  @Patch('envs/:env')
  changeEnv(
    @Author() principal: Principal,
    @Param('env') env: string,
    @Body() change: ChangeEnvDto,
  ): Promise<Env> {
    return this.catalogue.changeEnv(principal, env, change);
  }

  @Get('apps')
  apps(@Caller() principal: Principal): Promise<readonly App[]> {
    return this.catalogue.apps(principal);
  }

  @Post('apps')
  createApp(@Author() principal: Principal, @Body() app: CreateAppDto): Promise<App> {
    return this.catalogue.createApp(principal, app);
  }

  @Patch('apps/:app')
  changeApp(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Body() change: ChangeAppDto,
  ): Promise<App> {
    return this.catalogue.changeApp(principal, app, change);
  }

  @Get('namespaces')
  @ApiQuery({ name: 'app', required: false })
  namespaces(
    @Caller() principal: Principal,
    @Query('env') env: string,
    @Query('app') app?: string,
  ): Promise<readonly NamespaceSummary[]> {
    return this.catalogue.namespaces(principal, env, app);
  }

  @Post('apps/:app/namespaces')
  createNamespace(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Body() namespace: CreateNamespaceDto,
  ): Promise<NamespaceSummary> {
    return this.catalogue.createNamespace(principal, app, namespace);
  }

  @Patch('apps/:app/namespaces/:namespace')
  changeNamespace(
    @Author() principal: Principal,
    @Param('app') app: string,
    @Param('namespace') namespace: string,
    @Body() change: ChangeNamespaceDto,
  ): Promise<NamespaceSummary> {
    return this.catalogue.changeNamespace(principal, { app, namespace }, change);
  }
}
