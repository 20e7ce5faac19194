import { Controller, Get, Module } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { type Readings } from '../history.js';
import { BrokerClient, BrokerModule } from './broker.module.js';
import { rolloutVariables } from './variables.js';

@Controller('settings')
class SettingsController {
  constructor(
    private readonly broker: BrokerClient,
    private readonly config: ConfigService,
  ) {}

  @Get()
  read(): Readings {
    return {
      broker: this.broker.settings,
      ownConfigService: {
        TOPIC: this.config.getOrThrow('TOPIC'),
        BROKER_URL: this.config.getOrThrow('BROKER_URL'),
      },
    };
  }

  @Get('variables')
  variables(): Record<string, string> {
    return Object.fromEntries(rolloutVariables.map((name) => [name, String(this.config.getOrThrow(name))]));
  }
}

/** It lists ConfigService as a provider, so it does not get the global one. */
@Module({ imports: [BrokerModule], controllers: [SettingsController], providers: [ConfigService] })
export class SettingsModule {}
