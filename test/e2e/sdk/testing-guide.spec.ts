import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { ConclaveModule } from '@conclave/client/nest';
import { TestConclaveModule } from '@conclave/client/testing/nest';
import { Module, type ModuleMetadata } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { loadSample } from './page-files.js';

const samples = await useSamples('testing');
const examples = samples.takeAll(({ language }) => language === 'ts').map(({ code }) => code);

describe('docs/guides/testing.md', async () => {
  // The folder is inside the repository, so that its files find the same packages as the tests.
  const folder = join(import.meta.dirname, `.guide-${process.pid}`);
  mkdirSync(folder);
  try {
    for (const [index, code] of examples.entries()) {
      const file = join(folder, `example-${index}.ts`);
      writeFileSync(file, code);
      // The example adds its test to this suite.
      await import(file);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }

  it('has four examples, and each is a test', ({ task }) => {
    expect(examples).toHaveLength(4);
    expect(task.suite?.tasks.filter((other) => other !== task)).toHaveLength(4);
  });
});

it('replaces the connection of an unchanged AppModule, as docs/guides/testing.md shows', async () => {
  const connected = vi.fn();
  const store = createServer((socket) => socket.destroy()).on('connection', connected);
  await once(store.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void store.close());
  const endpoints = [`127.0.0.1:${(store.address() as AddressInfo).port}`];
  @Module({
    imports: [
      ConfigModule.forRoot({ ignoreEnvFile: true }),
      ConclaveModule.forRoot({
        endpoints,
        app: 'shop',
        env: 'dev',
        cache: false,
        liveVariables: ['MAINTENANCE'],
      }),
    ],
  })
  class AppModule {}

  const sample = samples.take('imports: [AppModule').code;
  const { metadata } = await loadSample<{ metadata: ModuleMetadata }>(
    `export const metadata = { ${sample} };`,
    {
      AppModule,
      TestConclaveModule,
    },
  );
  const module = await Test.createTestingModule(metadata).compile();
  onTestFinished(() => module.close());
  await module.init();
  expect(module.get(ConfigService).get('MAINTENANCE')).toBe('true');
  expect(connected).not.toHaveBeenCalled();
});
