import { expect, it } from 'vitest';
import { bundleApplication, runBundle } from './bundle.js';

const forLocks = [
  'LazyModuleLoader.load',
  'NestApplication.startAllMicroservices',
  'NestApplicationContext.callBeforeShutdownHook',
  'NestApplicationContext.callBootstrapHook',
  'NestApplicationContext.callDestroyHook',
  'NestApplicationContext.callInitHook',
  'NestApplicationContext.callShutdownHook',
  'NestApplicationContext.close',
];
const untilOptionsAreKnown = ['ConfigHostModule providers', ...forLocks];
const forConfiguration = [
  ...untilOptionsAreKnown,
  'ConfigService.changes$',
  'ConfigService.get',
  'ConfigService.set',
].sort();

it('replaces only the members of Nest that an application needs', async ({ signal }) => {
  expect(await runBundle(await bundleApplication('one-lock.ts'), signal)).toEqual({
    turnedOff: forLocks,
    turnedOffByFactory: untilOptionsAreKnown,
    withoutApp: untilOptionsAreKnown,
    withApp: forConfiguration,
    nextToReader: forConfiguration,
  });
});
