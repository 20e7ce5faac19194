import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { useFixture } from '../behavior-fixture.js';
import { preloadModule } from './child-process.js';

const fixture = useFixture();

const classes = `
import { ConfigClass, ConfigKey } from '${preloadModule('../nest/index.js')}';

export class Untyped { limit; }
export class Mistyped { timeout = 1000; }
export class Valid { charge = true; }
ConfigKey('LIMIT')(Untyped.prototype, 'limit');
for (const type of [Untyped, Mistyped, Valid]) ConfigClass({ namespace: 'main' })(type);
`;

it('conclave-check reports declaration errors and wrong types', { timeout: 120_000 }, async () => {
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'main' }, 'timeout=30s', 'charge=off');
  const cwd = fixture.folder({ 'classes.mjs': classes });
  const env = {
    CONCLAVE_URL: `conclave://${fixture.member.address}?app=shop&env=dev`,
    CONCLAVE_START_TIMEOUT: '60s',
  };
  const words = [fileURLToPath(preloadModule('conclave-check.js')), 'classes.mjs'];
  const check = promisify(execFile)(process.execPath, words, { cwd, env });
  await expect(check).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringMatching(
      /invalid +Mistyped .*\n +timeout: must be a number.*\ninvalid +Untyped .*\n +Untyped\.limit has no known type.*\nvalid +Valid /,
    ),
  });
});
