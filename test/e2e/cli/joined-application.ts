import { type TestContext } from 'vitest';
import { type LockProcess } from './lock-process.js';
import { type Namespace, type RunFixture } from './run-fixture.js';

/**
 * A Nest application for `node -e`, which the test controls through stdin. The first line starts it. It prints each
 * line with the live variable. For a namespace `validated…`, it has a config class that rejects the mode `invalid`.
 */
const source = `
  import { createInterface } from 'node:readline';
  import { ConclaveModule, ConfigClass, ConfigKey } from '@conclave/client/nest';
  import { Module } from '@nestjs/common';
  import { ConfigModule, ConfigService } from '@nestjs/config';
  import { NestFactory } from '@nestjs/core';

  class AppModule {}
  const conclave = ConclaveModule.forRoot({ liveVariables: ['APP_BANNER'] });
  class Settings {}
  const parse = (mode) => { if (mode === 'invalid') throw new Error('is invalid'); return mode; };
  ConfigKey('APP_MODE', { parse })(Settings.prototype, 'mode');
  ConfigClass({ namespace: process.argv[1] })(Settings);
  const classes = process.argv[1].startsWith('validated') ? [ConclaveModule.forFeature([Settings])] : [];
  Module({ imports: [ConfigModule.forRoot({ ignoreEnvFile: true }), conclave, ...classes] })(AppModule);

  console.log('launched', process.env.APP_MODE);
  if (process.env.APP_MODE === 'crash') process.exit(1);
  let application;
  for await (const line of createInterface({ input: process.stdin })) {
    application ??= await NestFactory.createApplicationContext(AppModule, { logger: ['error', 'warn'] });
    console.log(line, application.get(ConfigService).get('APP_BANNER'));
  }
  process.exit(0);`;

/** Resolves when the application has started under `conclave run --pass-credentials --restart`. */
export async function runApplication(
  fixture: RunFixture,
  test: TestContext,
  namespace: Namespace,
  ...flags: string[]
): Promise<LockProcess> {
  const run = launchApplication(
    fixture,
    test,
    namespace,
    '--restart',
    '--stagger=0',
    '--settle=50ms',
    ...flags,
  );
  await run.prints(/^started /m);
  return run;
}

/** Starts the application under `conclave run --pass-credentials`. */
export function launchApplication(
  fixture: RunFixture,
  test: TestContext,
  { name }: Namespace,
  ...flags: string[]
): LockProcess {
  const query = `app=shop&env=dev&namespaces=shop/${name.namespace}&vars=APP_MODE,APP_BANNER`;
  const environment = {
    CONCLAVE_URL: `conclave://${fixture.member.address}?${query}`,
    CONCLAVE_ENDPOINTS: '',
  };
  const all = ['--pass-credentials', ...flags];
  const run = fixture.run(
    test,
    all,
    [process.execPath, '--input-type=module', '-e', source, name.namespace],
    {
      environment,
    },
  );
  run.child.stdin.write('started\n');
  return run;
}
