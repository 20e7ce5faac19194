import {
  type AppRights,
  type AppToken,
  CenterError,
  type NewAppToken,
  type Securing,
} from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Inject, Param, Post } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Center, type StoreSecurity } from '../center.js';
import { NeedsAdministrator, NeedsNothing } from './needs.js';
import { CreateAdministratorDto, CreateAppTokenDto, EnableAuthenticationDto } from './securing.dto.js';

/** Users of the store: the first administrator, the tokens of apps, and whether logins are needed. */
@ApiTags('securing')
@Controller('api/v1')
export class SecuringController {
  constructor(@Inject(Center) private readonly center: Center) {}

  @Get('securing')
  @NeedsAdministrator()
  read(): Promise<Securing> {
    return this.security.securing.read();
  }

  @Post('securing')
  @HttpCode(200)
  @NeedsAdministrator()
  enable(@Body() enable: EnableAuthenticationDto): Promise<Securing> {
    return this.security.securing.enable(enable);
  }

  /** It refuses by itself when there is an administrator already, and without the link when one is needed. */
  @Post('securing/administrator')
  @NeedsNothing()
  createAdministrator(@Body() administrator: CreateAdministratorDto): Promise<Securing> {
    return this.security.securing.createAdministrator(administrator);
  }

  @Get('envs/:env/apps/:app/rights')
  @NeedsAdministrator()
  rights(@Param('env') env: string, @Param('app') app: string): Promise<AppRights> {
    return this.security.tokens.rightsFor({ env, app });
  }

  @Get('tokens')
  @NeedsAdministrator()
  tokens(): Promise<readonly AppToken[]> {
    return this.security.tokens.list();
  }

  @Post('tokens')
  @NeedsAdministrator()
  createToken(@Body() token: CreateAppTokenDto): Promise<NewAppToken> {
    return this.security.tokens.create(token);
  }

  @Delete('tokens/:name')
  @HttpCode(204)
  @NeedsAdministrator()
  deleteToken(@Param('name') name: string): Promise<void> {
    return this.security.tokens.delete(name);
  }

  private get security(): StoreSecurity {
    const { security } = this.center;
    if (security !== undefined) return security;
    const message = `a standalone config center cannot manage users; use \`conclave user\` and \`conclave role\``;
    throw new CenterError({ code: 'invalid', message });
  }
}
