import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { heapFlags } from './heap-growth.js';

const megabytes = 2 ** 20;
const usual = ['--heap-growing-percent=60', '--no-allocation-site-pretenuring'];

describe('the bound of what is dead in the heap', () => {
  it.each([
    ['14.6.202.34-node.59', usual],
    ['15.1.146.11-node.14', []],
    ['what', []],
  ])('is set only where V8 is known to have the flag: %s', (release, expected) => {
    expect(heapFlags(500 * megabytes, 100_000, release)).toEqual(expected);
  });

  it('leaves a small heap room for young buffers, while values are large', () => {
    expect(heapFlags(16 * megabytes, 300, '14.6')[0]).toBe('--heap-growing-percent=75');
    expect(heapFlags(16 * megabytes, 10_000, '14.6')[0]).toBe('--heap-growing-percent=300');
  });

  it('is a flag of the V8 that runs here, when it is set', async () => {
    const flags = heapFlags(16 * megabytes, 0);
    const program = `for (const flag of ${JSON.stringify(flags)}) require('v8').setFlagsFromString(flag)`;
    expect(await promisify(execFile)(process.execPath, ['-e', program])).toEqual({ stdout: '', stderr: '' });
  });
});
