// Writes the golden data of the latest release with its own executable: node test/dist/upgrade/golden/generate.js
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MemberProcess } from '../../members/member-process.js';
import { latestRelease, latestVersion, releasedProgram } from '../../members/released-program.js';
import { archiveOf } from './archive.js';
import { recordCenter } from './center-content.js';
import { recordQuarantine, recordSurvivor } from './recovery-content.js';
import { fillStore } from './store-content.js';
import { copyRunning, recordVoter } from './voter-content.js';

const archive = archiveOf(latestVersion);
if (existsSync(archive))
  throw new Error(`${archive} exists, and was not changed. For a new release, set latestVersion first.`);
const member = await MemberProcess.create('conclave');
try {
  const content = join(member.directory, 'content');
  const [voter, survivor] = [join(content, 'voter'), join(content, 'survivor')];
  for (const folder of [content, voter, survivor]) mkdirSync(folder);
  member.program = releasedProgram(latestRelease);
  await member.start();
  await fillStore(member);
  await member.waitForCenter();
  writeFileSync(join(content, 'center.json'), JSON.stringify(await recordCenter(member, content)));
  copyRunning(member, content);
  writeFileSync(join(voter, 'voter.json'), JSON.stringify(await recordVoter(member.program, voter)));
  writeFileSync(
    join(survivor, 'survivor.json'),
    JSON.stringify(await recordSurvivor(member.program, survivor)),
  );
  await recordQuarantine(member.program, content);
  execFileSync('tar', ['czSf', archive, '--exclude=*.sock', '-C', content, '.']);
} finally {
  await member.remove();
}
