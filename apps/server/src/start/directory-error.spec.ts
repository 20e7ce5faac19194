import { describe, expect, it } from 'vitest';
import { DiskError } from '../engine/platform/disk.js';
import { DirectoryError, explainDirectoryError } from './directory-error.js';

const options = { dataDir: '/data/a', walDir: '/log/a' };

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: mkdir '${path}'`), { code, path });
}

describe('a directory that cannot be used', () => {
  it.each([
    [
      systemError('EACCES', '/data/a/member'),
      /^--data-dir: .+ has no permission to use \/data\/a\/member\. .*chown -R .+ \/data\/a/,
    ],
    [
      new DiskError('make directory', '/log/a', 'EACCES'),
      /^--wal-dir: .+ has no permission to use \/log\/a\. /,
    ],
    [
      new Error('cannot open', { cause: systemError('EROFS', '/data/a/member') }),
      /read-only file system\. Choose a writable directory/,
    ],
    [systemError('ENOTDIR', '/data/a/member'), /^--data-dir: \/data\/a, or a part of its path, is a file/],
    [systemError('EEXIST', '/data/a'), /is a file/],
    [systemError('ENOENT', '/data/a/member'), /^--data-dir: the file system of \/data\/a does not allow/],
  ])('is named with its flag and a remedy (%s)', (error, expected) => {
    const explained = explainDirectoryError(error, options);
    expect(explained).toBeInstanceOf(DirectoryError);
    expect((explained as Error).message).toMatch(expected);
  });

  it('is not blamed for anything else', () => {
    for (const error of [
      systemError('EACCES', '/certificates/key.pem'),
      systemError('EEXIST', '/data/a/member/wal/1'),
      systemError('ENOENT', '/data/a/member/wal/1'),
      systemError('EIO', '/data/a/member'),
      new Error('no code'),
      'text',
    ]) {
      expect(explainDirectoryError(error, options)).toBe(error);
    }
  });
});
