/** Prints every way of reading as a JSON line, at the start and after a release. Then it exits. */
export const loaderProgram = `
import 'reflect-metadata';
import { ConclaveModule, ConfigClass, ConfigKey, CronOnce, InjectConfig, OnConfigChange } from '@conclave/client/nest';
import { Inject, Injectable, Module } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { NestFactory } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { Transform } from 'class-transformer';
import { IsInt } from 'class-validator';

class Token {
  #text: string;
  constructor(text: string) { this.#text = text; }
  toJSON() { return this.#text; }
}

@ConfigClass({ namespace: 'env' })
class Settings {
  @ConfigKey('DRY_RUN', { default: true }) dryRun!: boolean;
  @ConfigKey('LIMIT') @IsInt() limit!: number;
  @ConfigKey('MODE') @Transform(({ value }) => new Token(value)) token!: Token;
}

let finish = () => {};
const finished = new Promise<void>((resolve) => (finish = resolve));

@Injectable()
class Printer {
  readonly issuer: unknown;
  constructor(@InjectConfig(Settings) readonly ref: { value: Settings }, @Inject(ConfigService) readonly config: ConfigService) {
    this.issuer = config.get('ISSUER');
  }
  print() {
    console.log(JSON.stringify({ ...this.ref.value, service: this.config.get('MODE'), variable: process.env.MODE }));
  }
  @OnConfigChange(Settings, { keys: ['token'] })
  changed() { this.print(); finish(); }
  @CronOnce('0 0 29 2 *', { name: 'rare' })
  async rare() {}
}

@Module({
  imports: [
    ConfigModule.forRoot(),
    ScheduleModule.forRoot(),
    ConclaveModule.forRoot({ liveVariables: ['MODE', 'ISSUER'] }),
    ConclaveModule.forFeature([Settings]),
  ],
  providers: [Printer, ConfigService],
})
class App {}

void NestFactory.createApplicationContext(App, { logger: ['warn', 'error'] }).then(async (app) => {
  app.get(Printer).print();
  await finished;
  await app.close();
});
`;
