import { type PurgedCleartext, type RevealedSecret, type SavedSecrets } from '@conclave/center-api';
import { Body, Controller, HttpCode, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Author } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { NamespaceParams } from '../../platform/dto/namespace-params.js';
import { CleartextPurgeService } from './cleartext-purge.service.js';
import { PurgeCleartextDto, RevealSecretDto, SetSecretsDto } from './secret.dto.js';
import { SecretService } from './secret.service.js';

/** The encrypted values of a namespace. */
@ApiTags('secrets')
@Controller('api/v1/envs/:env/apps/:app/namespaces/:namespace/secrets')
export class SecretController {
  constructor(
    private readonly secrets: SecretService,
    private readonly purges: CleartextPurgeService,
  ) {}

  @Post()
  @HttpCode(200)
  setSecrets(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() set: SetSecretsDto,
  ): Promise<SavedSecrets> {
    return this.secrets.set(principal, name, set);
  }

  @Post('reveal')
  @HttpCode(200)
  revealSecret(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() reveal: RevealSecretDto,
  ): Promise<RevealedSecret> {
    return this.secrets.reveal(principal, name, reveal);
  }

  @Post('purge')
  @HttpCode(200)
  purgeCleartext(
    @Author() principal: Principal,
    @Param() name: NamespaceParams,
    @Body() purge: PurgeCleartextDto,
  ): Promise<PurgedCleartext> {
    return this.purges.purge(principal, name, purge);
  }
}
