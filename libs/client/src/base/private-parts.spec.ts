import { afterEach, expect, it, vi } from 'vitest';
import { checkPrivateParts, missingMembers, nodeJs, requirePrivateParts } from './private-parts.js';
import { sdkVersion } from './sdk-version.js';

afterEach(() => void vi.restoreAllMocks());

it('finds inherited members, and calls no getter', () => {
  class Host {
    get worker(): never {
      throw new Error('not created yet');
    }
  }
  expect(missingMembers(new Host(), 'worker', 'queue')).toEqual(['queue']);
  expect(missingMembers(undefined, 'worker')).toEqual(['worker']);
});

it('warns once of a missing part, with both versions', () => {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const check = (...missing: string[]): boolean => checkPrivateParts(nodeJs, missing, 'nothing is counted');
  expect([check(), check('_part'), check('_part')]).toEqual([true, false, false]);
  expect(emitWarning.mock.calls).toEqual([
    [
      expect.stringContaining(
        `${sdkVersion} cannot use _part in Node.js ${process.versions.node}, so nothing is counted`,
      ),
      { type: 'ConclaveWarning', code: 'private-part-changed' },
    ],
  ]);
});

it('still names the part if a bundle has no version for its package', () => {
  expect(() => requirePrivateParts('bundled-package', ['part'], 'jobs would not run')).toThrow(
    'cannot use part in bundled-package (unknown version)',
  );
});
