import 'reflect-metadata';
import { decodeInstance } from '@conclave/config-model';
import { Controller, Get, Inject } from '@nestjs/common';
import { HealthCheck, HealthCheckService, TerminusModule } from '@nestjs/terminus';
import { Test } from '@nestjs/testing';
import { expect, it } from 'vitest';
import { fakeConclave } from '../../testing/fake-conclave.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { Connections } from '../module/connections.js';
import { RolloutHealthCheck } from './rollout-health-check.js';

@Controller('health')
class HealthController {
  status: 'up' | 'down' = 'up';

  constructor(@Inject(HealthCheckService) private readonly health: HealthCheckService) {}

  @Get()
  @HealthCheck()
  @RolloutHealthCheck()
  check() {
    return this.health.check([() => ({ database: { status: this.status, message: 'password hunter2' } })]);
  }
}

it('reports the terminus indicators that are down, without their messages', async () => {
  const conclave = fakeConclave();
  const options = { ...conclave.connection, app: 'shop', instanceId: 'pod-1', report: true, build: '1' };
  const app = await Test.createTestingModule({
    imports: [ConclaveModule.forRoot(options), TerminusModule.forRoot({ logger: false })],
    controllers: [HealthController],
  }).compile();
  await app.init();
  app.get(Connections).client('default').config.document$('billing').subscribe();
  const healthAfter = async (time: `${number}s`) => {
    await conclave.advance(time);
    return decodeInstance((await conclave.client().kv.get('/conclave/instances/dev/shop/pod-1'))!.text)
      .health;
  };
  expect(await healthAfter('2s')).toEqual({ state: 'healthy' });
  app.get(HealthController).status = 'down';
  expect(await healthAfter('40s')).toEqual({ state: 'unhealthy', reason: 'down: database' });
  await app.close();
});
