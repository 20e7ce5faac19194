import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';

const nobody = 65_534;
const module = join(repositoryRoot, 'apps/cli/dist/run/config-file.js');

describe.skipIf(process.getuid?.() !== 0)('the file of conclave run', () => {
  let folder: string;
  let path: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'config-file-'));
    path = join(folder, 'app.yaml');
    writeFileSync(path, 'a longer, earlier content');
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  /** Replaces the file in a process that first runs `prepare`, and returns its mode, owner and group. */
  function replace(prepare = '', wrapper: readonly string[] = []): string {
    const script = `const { ConfigFile } = await import(process.argv[1]); ${prepare}; ConfigFile.open(process.argv[2]).replace('é: 1')`;
    const [command, ...words] = [
      ...wrapper,
      process.execPath,
      '--input-type=module',
      '-e',
      script,
      module,
      path,
    ];
    execFileSync(command, words);
    const { mode, uid, gid } = statSync(path);
    return `${(mode & 0o7777).toString(8)} ${uid}:${gid}`;
  }

  it('keeps its mode, owner and group', () => {
    chownSync(path, 1_234, 5_678);
    chmodSync(path, 0o640);
    expect([replace(), readFileSync(path, 'utf8')]).toEqual(['640 1234:5678', 'é: 1']);
  });

  it.each([
    [[5_678], `640 ${nobody}:5678`],
    [[], `600 ${nobody}:${nobody}`],
  ])(
    "never gives its group's permissions to another group, for a user in the groups %j",
    (groups, expected) => {
      chownSync(folder, nobody, nobody);
      chownSync(path, 0, 5_678);
      chmodSync(path, 0o640);
      expect(
        replace(
          `process.setgroups([${groups.join()}]); process.setgid(${nobody}); process.setuid(${nobody})`,
        ),
      ).toBe(expected);
    },
  );

  it('takes no permissions from a file that another user has created in a shared folder', () => {
    chmodSync(folder, 0o1777);
    chownSync(path, nobody, nobody);
    expect(replace()).toBe('600 0:0');
  });

  it('is written in place when it is a mount point', () => {
    const outside = join(folder, 'outside.yaml');
    writeFileSync(outside, 'a longer, earlier content');
    replace('', [
      'unshare',
      '-m',
      'sh',
      '-c',
      'mount --bind "$1" "$2" && shift 2 && exec "$@"',
      'sh',
      outside,
      path,
    ]);
    expect([readFileSync(outside, 'utf8'), readdirSync(folder).sort()]).toEqual([
      'é: 1',
      ['app.yaml', 'outside.yaml'],
    ]);
  });
});
