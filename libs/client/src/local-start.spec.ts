import { expect, it, onTestFinished, vi } from 'vitest';
import { internal } from './config/model/config-options.js';
import { withTestVariables } from './local-start.js';

it.for([
  ['a test', undefined, 'own'],
  ['the command of conclave run', '{}', undefined],
] as const)('with NODE_ENV=test, only a test prefers its variables to releases: %s', ([, wrapper, value]) => {
  const { argv } = process;
  process.argv = ['node', '/app/main.js'];
  onTestFinished(() => {
    process.argv = argv;
    vi.unstubAllEnvs();
  });
  vi.stubEnv('VITEST', undefined);
  vi.stubEnv('NODE_ENV', 'test');
  vi.stubEnv('CONCLAVE_URL', 'conclave://127.0.0.1:1?env=test&app=shop');
  vi.stubEnv('CONCLAVE_PRELOAD', wrapper ? 'off' : 'on');
  vi.stubEnv('CONCLAVE_RUN_INSTANCE', wrapper);
  const given = { app: 'shop', env: 'test', environment: { MODE: 'own' }, [internal]: { usesUrl: true } };
  expect(withTestVariables(given)[internal]?.localValue?.('shop/env', 'MODE')).toBe(value);
});
