import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { packPaths, unpackPaths } from './changed-paths.js';

describe('packed paths', () => {
  const many = Array.from({ length: 5_000 }, (_, at) => createHash('md5').update(String(at)).digest('hex'));
  const paths = new Map([
    ['shop/main', many],
    ['shop/odd', ['', 'a\nb', '超时', '\ud800']],
  ]);

  it('read back unchanged', () => {
    expect(unpackPaths(packPaths(paths, 256 * 1024))).toEqual(paths);
  });

  it('cut only the longest list when they do not fit', () => {
    const packed = packPaths(paths, 10_000);
    expect(packed.length).toBeLessThanOrEqual(10_000);
    expect(unpackPaths(packed).get('shop/main')).toEqual(many.slice(0, 312));
    expect(unpackPaths(packed).get('shop/odd')).toEqual(paths.get('shop/odd'));
  });

  it('are empty when the value is damaged', () => {
    const packed = packPaths(paths, 10_000);
    for (const damaged of ['', '!', packed.slice(0, 100), packed.slice(8)])
      expect(unpackPaths(damaged).size).toBe(0);
  });
});
