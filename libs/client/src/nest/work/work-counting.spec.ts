import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { fakeConclave } from '../../testing/fake-conclave.js';
import { ConclaveModule } from '../module/conclave.module.js';

it('a processor without BullModule causes no warning about the version of @nestjs/bullmq', async () => {
  class WorkerHost {}
  class Mailer extends WorkerHost {}
  const emitWarning = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => emitWarning.mockRestore());
  const { connection } = fakeConclave();
  const imports = [ConclaveModule.forRoot({ ...connection, app: 'shop', cache: false, report: true })];
  const application = await Test.createTestingModule({ imports, providers: [Mailer] }).compile();
  await (await application.init()).close();
  expect(emitWarning).not.toHaveBeenCalled();
});
