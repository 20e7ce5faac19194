import { type ConfigRef } from '@conclave/client';
import {
  ConclaveModule,
  ConfigClass,
  ConfigKey,
  InjectConfig,
  OnConfigChange,
  RolloutHealthCheck,
} from '@conclave/client/nest';
import { Injectable, Module, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { type Settings } from '../history.js';
import { crashOn } from './crash.js';
import { warmsUp } from './pod.js';
import { record } from './record.js';

@ConfigClass({ namespace: 'env' })
class BrokerConfig {
  @ConfigKey('TOPIC') topic: string = '';
}

/** Connects in a slow bootstrap hook, and is unusable from the beginning of its slow shutdown hook. */
@Injectable()
export class BrokerClient implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly url = process.env['BROKER_URL']!;
  private state: 'connecting' | 'open' | 'closed' = 'connecting';

  constructor(@InjectConfig(BrokerConfig) private readonly config: ConfigRef<BrokerConfig>) {}

  get settings(): Settings {
    return { TOPIC: this.config.value.topic, BROKER_URL: this.url };
  }

  async onApplicationBootstrap(): Promise<void> {
    await this.send('connect');
    await crashOn(this.config.value.topic);
    this.state = 'open';
    if (!warmsUp) await record('started');
  }

  async onModuleDestroy(): Promise<void> {
    this.state = 'closed';
    await record('stopping');
    await this.send('flush');
  }

  @OnConfigChange(BrokerConfig)
  async subscribe(): Promise<void> {
    if (this.state === 'closed') throw new Error('the broker connection is closed');
    await crashOn(this.config.value.topic);
    await this.send(`subscribe/${this.config.value.topic}`);
  }

  @RolloutHealthCheck()
  isOpen(): boolean {
    return this.state === 'open';
  }

  async send(command: string): Promise<void> {
    const [response] = (await once(get(`${this.url}/${command}`, { agent: false }), 'response')) as [
      IncomingMessage,
    ];
    if (response.resume().statusCode !== 200) throw new Error(`the broker rejected ${command}`);
  }
}

@Module({
  imports: [ConclaveModule.forFeature([BrokerConfig])],
  providers: [BrokerClient],
  exports: [BrokerClient],
})
export class BrokerModule {}
