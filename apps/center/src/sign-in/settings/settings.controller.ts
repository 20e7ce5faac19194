import {
  type AccountLink,
  type ConfiguredProvider,
  type PipelineRule,
  type SignInSettings,
} from '@conclave/center-api';
import { Body, Controller, Delete, Get, HttpCode, Param, Post, Put } from '@nestjs/common';
import { ApiTags } from '@nestjs/swagger';
import { Caller } from '../../platform/access/decorators.js';
import { Principal } from '../../platform/access/principal.js';
import { LinkService } from './link.service.js';
import { ProviderService } from './provider.service.js';
import { RuleService } from './rule.service.js';
import { ConfigureProviderDto, CreateRuleDto, LinkDto } from './settings.dto.js';

/** The provider for single sign-on, pipeline rules and account links. */
@ApiTags('sign-in')
@Controller('api/v1/sign-in')
export class SignInSettingsController {
  constructor(
    private readonly provider: ProviderService,
    private readonly rules: RuleService,
    private readonly links: LinkService,
  ) {}

  @Get()
  async read(@Caller() principal: Principal): Promise<SignInSettings> {
    return {
      provider: await this.provider.read(principal),
      rules: await this.rules.list(principal),
      links: await this.links.list(principal),
    };
  }

  @Put('provider')
  configureProvider(
    @Caller() principal: Principal,
    @Body() provider: ConfigureProviderDto,
  ): Promise<ConfiguredProvider> {
    return this.provider.configure(principal, provider);
  }

  @Delete('provider')
  @HttpCode(204)
  removeProvider(@Caller() principal: Principal): Promise<void> {
    return this.provider.remove(principal);
  }

  @Post('rules')
  createRule(@Caller() principal: Principal, @Body() rule: CreateRuleDto): Promise<PipelineRule> {
    return this.rules.create(principal, rule);
  }

  @Delete('rules/:name')
  @HttpCode(204)
  deleteRule(@Caller() principal: Principal, @Param('name') name: string): Promise<void> {
    return this.rules.delete(principal, name);
  }

  @Post('links')
  link(@Caller() principal: Principal, @Body() link: LinkDto): Promise<AccountLink> {
    return this.links.link(principal, link);
  }

  @Delete('links/:account')
  @HttpCode(204)
  unlink(@Caller() principal: Principal, @Param('account') account: string): Promise<void> {
    return this.links.unlink(principal, account);
  }
}
