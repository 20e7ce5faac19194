import { type Securing } from '@conclave/center-api';
import { Body, Controller, Get, HttpCode, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Anonymous, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { CreateAdministratorDto, EnableAuthenticationDto } from './securing.dto.js';
import { SecuringService } from './securing.service.js';

/** Users of the store: the first administrator, and whether logins are needed. */
@ApiTags('securing')
@Controller('api/v1')
export class SecuringController {
  constructor(private readonly service: SecuringService) {}

  @Get('securing')
  read(@Caller() principal: Principal): Promise<Securing> {
    return this.service.read(principal);
  }

  @Post('securing')
  @HttpCode(200)
  enable(@Caller() principal: Principal, @Body() enable: EnableAuthenticationDto): Promise<Securing> {
    return this.service.enable(principal, enable);
  }

  /** It refuses by itself when there is an administrator already, and without the link when one is needed. */
  @Post('securing/administrator')
  @Anonymous()
  createAdministrator(@Body() administrator: CreateAdministratorDto): Promise<Securing> {
    return this.service.createAdministrator(administrator);
  }
}
