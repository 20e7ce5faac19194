import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import { connect, env, instanceOf, patience, releaseFirst, startStore } from '../e2e/cluster/shop-fixture.js';
import { centerOf } from '../e2e/cluster/upgrade-center.js';
import { runCommand } from '../e2e/server/command.js';
import { conclaveProgram } from '../members/member-process.js';
import { loadReleasedSdk, releasedProgram, releases } from '../members/released-program.js';
import { unsupportedBakes, verdicts } from './chapters/bakes.js';
import { checkNotes } from './chapters/check-notes.js';
import { handOffs } from './chapters/hand-offs.js';
import { productionCluster } from './chapters/production-cluster.js';
import { releaseRules } from './chapters/release-rules.js';
import { rollingUpgrade } from './chapters/rolling-upgrade.js';
import { secondVoter } from './chapters/second-voter.js';
import { unfinishedChanges } from './chapters/unfinished-changes.js';
import { story } from './story.js';

const commit = releases['0.4.0'];

story(commit, () => {
  rollingUpgrade(commit);
  productionCluster(commit);
  releaseRules(commit);
  verdicts(commit);
  unsupportedBakes(commit);
  unfinishedChanges(commit);
  handOffs(commit);
  checkNotes(commit);
  secondVoter(commit);

  it('ignores a repeated --file and an override file with comments, which now apply', async () => {
    const member = await startStore('conclave');
    await releaseFirst(centerOf(member));
    const files = ['a.json', 'b.json'].map((name) => join(member.directory, name));
    const run = async (program: string, ...flags: string[]) => {
      const words = ['run', 'shop/billing', ...files.map((file) => `--file=${file}`), ...flags];
      const environment = {
        CONCLAVE_ENDPOINTS: member.address,
        CONCLAVE_ENV: env,
        XDG_CACHE_HOME: member.directory,
      };
      return (await runCommand(process.execPath, [program, ...words, '--', 'true'], { environment })).code;
    };
    expect(await run(releasedProgram(commit), '--format=yaml')).toBe(0);
    expect(files.map(existsSync)).toEqual([false, true]);
    expect(await run(conclaveProgram, '--format=yaml')).toBe(2);
    expect(await run(conclaveProgram)).toBe(0);
    expect(files.map(existsSync)).toEqual([true, true]);

    const overrideFile = join(member.directory, 'override.json');
    writeFileSync(
      overrideFile,
      '{ "version": 1, /* outage */ "entries": { "billing": { "mode": "local" } } }',
    );
    const modes: Record<string, unknown> = {};
    for (const [id, sdk] of Object.entries({ old: loadReleasedSdk(commit), new: currentSdk })) {
      const { config } = connect(member, sdk, instanceOf(id, { overrideFile }));
      config.document$('billing').subscribe(({ tree }) => (modes[id] = tree['mode']));
    }
    await expect.poll(() => modes, patience).toEqual({ old: 'good', new: 'local' });
  });
});
