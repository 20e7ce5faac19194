import { type KeyringStatus } from '@conclave/center-api';
import { Body, Controller, Get, HttpCode, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author, Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { KeyringService } from './keyring.service.js';
import { RewrapDto } from './secret.dto.js';

/** The master keyring of this config center. */
@ApiTags('secrets')
@Controller('api/v1/keyring')
export class KeyringController {
  constructor(private readonly keyring: KeyringService) {}

  @Get()
  keyringStatus(@Caller() principal: Principal): Promise<KeyringStatus> {
    return this.keyring.status(principal);
  }

  @Post('rewrap')
  @HttpCode(200)
  rewrap(@Author() principal: Principal, @Body() rewrap: RewrapDto): Promise<KeyringStatus> {
    return this.keyring.rewrap(principal, rewrap);
  }
}
