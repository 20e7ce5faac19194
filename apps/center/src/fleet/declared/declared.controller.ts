import { type DeclaredKeys } from '@conclave/center-api';
import { Controller, Get, Param } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { DeclaredService } from './declared.service.js';

@ApiTags('namespaces')
@Controller('api/v1/envs/:env/apps/:app/namespaces/:namespace/declared')
export class DeclaredController {
  constructor(private readonly declared: DeclaredService) {}

  /** The keys that config classes read from the namespace. */
  @Get()
  keys(@Caller() principal: Principal, @Param() name: NamespaceParams): Promise<DeclaredKeys> {
    return this.declared.keys(principal, name);
  }
}
