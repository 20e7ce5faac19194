import { Module } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished } from 'vitest';
import { configClass } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { OnConfigChange } from '../config/on-config-change.js';
import { RolloutHealthCheck } from '../health/rollout-health-check.js';
import { connectedTo } from '../testing/connected-to.js';
import { ConclaveModule } from './conclave.module.js';

const Billing = configClass<Record<string, unknown>>({
  name: 'Billing',
  namespace: 'billing',
  validate: (value) => ({ value }),
});

class Reports {
  changes = 0;
  checks = 0;

  @OnConfigChange(Billing)
  onChange(): void {
    this.changes += 1;
  }

  @RolloutHealthCheck()
  check(): void {
    this.checks += 1;
  }
}

@Module({ imports: [ConclaveModule.forFeature([Billing])], providers: [Reports] })
class ReportsModule {}

it('starts the change handlers and health checks of a lazy module once, at its load', async () => {
  const center = new FakeCenter();
  center.publish({ billing: { content: 'max: 1' } });
  const imports = [ConclaveModule.forRoot(connectedTo(center, { report: true }))];
  const application = await (await Test.createTestingModule({ imports }).compile()).init();
  onTestFinished(() => application.close());
  const loader = application.get(LazyModuleLoader);
  await loader.load(() => ReportsModule);
  const reports = (await loader.load(() => ReportsModule)).get(Reports);
  center.publish({ billing: { content: 'max: 2' } });
  await center.clock.advance(30_000);
  expect(reports.changes).toBe(1);
  expect(reports.checks).toBeGreaterThan(0);
});
