// Processes of both builds on one machine, which communicate through sockets and files.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import * as currentSdk from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import {
  billing,
  connect,
  documents,
  env,
  patience,
  releaseFirst,
  startStore,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { conclaveProgram, type MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { loadReleasedSdk, releasedPackages, releasedProgram } from '../../members/released-program.js';

interface Script {
  readonly child: ChildProcess;
  readonly output: () => string;
}

const currentPackage = join(repositoryRoot, 'libs/client');
const releasedPackage = (commit: string): string => join(releasedPackages(commit), 'client');

/** Runs a module until the test ends. It imports the SDK in `sdkPackage`, and the Nest of that build. */
function startScript(
  member: MemberProcess,
  sdkPackage: string,
  source: string,
  wrapper: readonly string[] = [],
): Script {
  const [command, ...words] = [...wrapper, process.execPath, '--input-type=module', '--eval', source];
  const child = spawn(command, words, {
    cwd: sdkPackage,
    env: {
      CONCLAVE_URL: `conclave://${member.address}?env=${env}&app=shop&scope=global`,
      XDG_CACHE_HOME: join(member.directory, 'cache'),
    },
  });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill();
    await closed;
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return { child, output: () => output };
}

/** Preflight sends a draft to one instance of each build. */
const serviceOf = (build: string): string => `
  import 'reflect-metadata';
  import { configClass } from '@conclave/client';
  import { ConclaveModule, getConclaveToken } from '@conclave/client/nest';
  import { NestFactory } from '@nestjs/core';
  const imports = [ConclaveModule.forRoot({ build: '${build}', start: { timeout: '60s' } })];
  const application = await NestFactory.createApplicationContext({ module: class Service {}, imports });
  application.enableShutdownHooks();
  const { config } = application.get(getConclaveToken());
  const validate = ({ mode }) => (mode === 'invalid' ? { violations: ['mode: is invalid'] } : { value: { mode } });
  const settings = await config.ref(configClass({ name: 'Settings', namespace: 'billing', validate }));
  console.log('started', process.env.APP_MODE, settings.value.mode);
  setInterval(() => {}, 60_000);`;

/** It has no Nest module, so only the current SDK joins its wrapper, and only because it reports its start. */
const plainService = `
  import { configClass, createClient } from '@conclave/client';
  const client = createClient({ config: { build: 'plain', start: { timeout: '60s', up: 'manual' } } });
  const validate = ({ mode }) => (mode === 'invalid' ? { violations: ['mode: is invalid'] } : { value: { mode } });
  const settings = await client.config.ref(configClass({ name: 'Settings', namespace: 'billing', validate }));
  client.markUp();
  console.log('started', process.env.APP_MODE, settings.value.mode);
  setInterval(() => {}, 60_000);`;

export function sharedMachine(commit: string): void {
  it('reports, checks and restarts its SDK under a current conclave run, and the reverse', async () => {
    const member = await startStore('conclave');
    const center = centerOf(member);
    await releaseFirst(center);
    const flags = '--prefix=APP --restart --settle=100ms --start-timeout=60s --pass-credentials'.split(' ');
    const services = [
      { id: 'new-wrapper', program: conclaveProgram, sdkPackage: releasedPackage(commit) },
      { id: 'old-wrapper', program: releasedProgram(commit), sdkPackage: currentPackage },
      { id: 'plain', program: releasedProgram(commit), sdkPackage: currentPackage },
    ].map(({ id, program, sdkPackage }) => {
      const own = [`--instance-id=${id}`, `--cache-dir=${join(member.directory, id)}`];
      return startScript(member, sdkPackage, id === 'plain' ? plainService : serviceOf(id), [
        process.execPath,
        program,
        'run',
        'shop/billing',
        ...flags,
        ...own,
        '--',
      ]);
    });
    const expectStart = async (mode: string, release: string): Promise<void> => {
      for (const { output } of services)
        await expect.poll(output, patience).toContain(`started ${mode} ${mode}`);
      await expect.poll(() => center.progress(billing), patience).toMatchObject({ release, applied: 3 });
      // An SDK that has not reached its wrapper would be a further instance.
      expect(await center.instances(env)).toMatchObject([
        { instance: 'new-wrapper' },
        { instance: 'old-wrapper' },
        { instance: 'plain' },
      ]);
    };
    await expectStart('good', '1');

    // Only the SDK in the command knows the class.
    await center.editDraft(billing, { set: { mode: 'invalid' } });
    const rejecters = async (): Promise<unknown> => {
      const { preflight } = await center.release({ env, documents, dryRun: true });
      return preflight?.groups
        .flatMap(({ state, checkedBy }) => (state === 'rejected' ? checkedBy : []))
        .sort();
    };
    await expect.poll(rejecters, patience).toEqual(['new-wrapper', 'old-wrapper', 'plain']);

    await center.editDraft(billing, { set: { mode: 'other' } });
    await center.release({ env, documents });
    await expectStart('other', '2');
  });

  it('hands the lock of a killed process over between its SDK and the current one', async () => {
    const member = await startStore('conclave');
    // No test lasts this long, so only a handover can free the lock.
    const options = { ttl: '1h', releaseOnExit: 'always' } as const;
    for (const [name, holderPackage, waiterSdk] of [
      ['to-current', releasedPackage(commit), currentSdk],
      ['to-released', currentPackage, loadReleasedSdk(commit)],
    ] as const) {
      const holder = startScript(
        member,
        holderPackage,
        `import { createClient } from '@conclave/client';
        await createClient().locks.mutex('${name}', ${JSON.stringify(options)}).acquire();
        console.log('holds');`,
      );
      await expect.poll(holder.output, patience).toContain('holds');
      const mutex = connect(member, waiterSdk).locks.mutex(name, options);
      const acquired = mutex.acquire();
      await expect.poll(() => mutex.queue(), patience).toHaveLength(2);
      holder.child.kill('SIGKILL');
      expect((await acquired).isHeld()).toBe(true);
    }
  });
}
