import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { type Outcome } from './application.js';
import { bundleApplication, editPackages, runBundle } from './bundle.js';

/** After a warning, the application has verified its locks, election, jobs and values. */
type Result = 'fails the start' | 'warns';

const parts: readonly (readonly [owner: string, name: string, result: Result])[] = [
  ['@nestjs/core', 'callInitHook', 'fails the start'],
  ['@nestjs/core', 'callBootstrapHook', 'fails the start'],
  ['@nestjs/core', 'callDestroyHook', 'fails the start'],
  ['@nestjs/core', 'callBeforeShutdownHook', 'fails the start'],
  ['@nestjs/core', 'callShutdownHook', 'fails the start'],
  ['@nestjs/core', 'container', 'fails the start'],
  ['@nestjs/core', 'injectables', 'fails the start'],
  ['@nestjs/core', 'host', 'fails the start'],
  ['@nestjs/core', 'isTransient', 'fails the start'],
  ['@nestjs/core', 'isDependencyTreeStatic', 'fails the start'],
  ['@nestjs/core', 'getStaticTransientInstances', 'fails the start'],
  ['@nestjs/core', 'createInstancesOfDependencies', 'fails the start'],
  ['@nestjs/core', 'cloneStaticInstance', 'warns'],
  ['@nestjs/core', 'cloneTransientInstance', 'warns'],
  ['@nestjs/core', 'getCtorMetadata', 'warns'],
  ['@nestjs/core', 'getPropertiesMetadata', 'warns'],
  ['@nestjs/config', 'CONFIGURATION_TOKEN', 'fails the start'],
  ['@nestjs/config', 'internalConfig', 'fails the start'],
  ['@nestjs/schedule', 'addCronJob', 'fails the start'],
  ['cron', 'fireOnTick', 'fails the start'],
  ['cron', 'cronTime', 'fails the start'],
  ['cron', 'getNextDateFrom', 'fails the start'],
];

function versionOf(owner: string): string {
  const manifest = readFileSync(join(repositoryRoot, 'node_modules', owner, 'package.json'), 'utf8');
  return `${owner} ${(JSON.parse(manifest) as { version: string }).version}`;
}

describe.concurrent('a new version of Nest', () => {
  let bundle: string;

  beforeAll(async () => void (bundle = await bundleApplication('application.ts')));

  async function messagesAfter(
    edit: (source: string) => string,
    result: Result,
    signal: AbortSignal,
  ): Promise<string> {
    const { startError, warnings } = await runBundle<Outcome>(editPackages(bundle, edit), signal);
    expect(startError === undefined ? 'warns' : 'fails the start', startError).toBe(result);
    return startError ?? warnings.join('\n');
  }

  it('causes no warning if it renames only parts that the SDK finds without their names', async ({
    signal,
  }) => {
    const rename = (source: string): string =>
      source.replaceAll(
        /SCHEDULE_MODULE_OPTIONS|SCHEDULER_TYPE|PROCESS_ENV_VALIDATED|envFilePaths|isAlias|__sse__|(?<=`CONFIGURATION)(?=\()/g,
        '$&Renamed',
      );
    expect(await runBundle(editPackages(bundle, rename), signal)).toEqual({ warnings: [] });
  });

  it.for(parts)('in which %s has renamed %s %s', async ([owner, name, result], { signal }) => {
    const rename = (source: string): string =>
      source.replaceAll(new RegExp(`\\b${name}\\b`, 'g'), `${name}Renamed`);
    const messages = await messagesAfter(rename, result, signal);
    expect(messages).toContain(name);
    expect(messages).toContain(versionOf(owner));
    expect(messages).toContain(versionOf('@conclave/client'));
  });

  it.for([
    ['callInitHook', 'fails the start'],
    ['callBootstrapHook', 'fails the start'],
    ['callDestroyHook', 'warns'],
    ['callBeforeShutdownHook', 'warns'],
    ['callShutdownHook', 'warns'],
  ] as const)('that keeps %s, but no longer calls it, %s', async ([name, result], { signal }) => {
    const bypass = (source: string): string =>
      source
        .replaceAll(`this.${name}(`, `this.${name}Renamed(`)
        .replace(`async ${name}(`, `async ${name}() {} async ${name}Renamed(`);
    expect(await messagesAfter(bypass, result, signal)).toContain(name);
  });

  it('without settlementSignal, like Nest 10.0, causes no warning', async ({ signal }) => {
    const rename = (source: string): string => source.replaceAll(/\bsettlementSignal\b/g, '$&Renamed');
    expect(await messagesAfter(rename, 'warns', signal)).toBe('');
  });

  it('with neither settlementSignal nor donePromise fails the start', async ({ signal }) => {
    const rename = (source: string): string =>
      source.replaceAll(/\b(?:settlementSignal|donePromise)\b/g, '$&Renamed');
    expect(await messagesAfter(rename, 'fails the start', signal)).toContain('settlementSignal');
  });

  it("that calls a factory without its provider fails the loader's start", async ({ signal }) => {
    const detach = (source: string): string =>
      source.replace('targetMetatype.metatype(', '(0, targetMetatype.metatype)(');
    expect(await messagesAfter(detach, 'fails the start', signal)).toContain('configCenterLoader()');
  });
});
