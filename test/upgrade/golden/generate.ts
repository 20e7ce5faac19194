// Writes the golden data of a release with its own executable: node test/dist/upgrade/golden/generate.js VERSION
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { releasedProgram, releases } from '../../members/released-program.js';
import { isAtLeast, recordCenter, versions } from './center-content.js';
import { copyRunning, recordVoter } from './voter-content.js';
import { fillStore } from './store-content.js';

const version = versions.find((each) => each === process.argv[2]);
if (version === undefined) throw new Error(`pass one of these versions: ${versions.join(', ')}`);
const member = await MemberProcess.create('conclave');
try {
  const content = join(member.directory, 'content');
  mkdirSync(content);
  member.program = releasedProgram(releases[version]);
  await member.start();
  await fillStore(member);
  if (isAtLeast(version, '0.1.0-second')) {
    await member.waitForCenter();
    writeFileSync(join(content, 'center.json'), JSON.stringify(await recordCenter(member, version, content)));
  }
  copyRunning(member, content);
  if (isAtLeast(version, '0.5.0')) {
    const voter = join(content, 'voter');
    mkdirSync(voter);
    writeFileSync(join(voter, 'voter.json'), JSON.stringify(await recordVoter(member.program, voter)));
  }
  const archive = join(repositoryRoot, `test/upgrade/golden/data/${version}.tar.gz`);
  execFileSync('tar', ['czSf', archive, '--exclude=*.sock', '-C', content, '.']);
} finally {
  await member.remove();
}
