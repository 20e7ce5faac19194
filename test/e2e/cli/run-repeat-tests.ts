import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { type RunFixture } from './run-fixture.js';

export function repeatTests(fixtureOf: () => RunFixture): void {
  it('writes every --file, and requires every --check and --health to pass', async (test) => {
    const fixture = fixtureOf();
    const namespace = await fixture.namespace('repeated', 'mode: one');
    const folder = join(fixture.folder, 'repeated');
    const contents = () => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
    const files = [`--file=${folder}/a.json`, `--file=${folder}/b.yaml`];
    const checks = [1, 2].map((number) => `--check=! grep -H bad "$CONCLAVE_CONFIG_FILE_${number}"`);
    const health = ['--health=! grep sick "$CONCLAVE_CONFIG_FILE_1"', '--health=true'];
    const flags = ['shop/repeated', ...files, ...checks, ...health, '--settle=1s', '--settle=50ms'];
    const run = fixture.run(test, flags, 'read x');
    await run.prints('--settle has several values');
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: bad');
    await run.prints(`--check 1 of 2 exited with 1: ${folder}/a.json: "mode": "bad"`);
    await run.prints(`--check 2 of 2 exited with 1: ${folder}/b.yaml:`);
    test.expect(contents()).toEqual(Array(2).fill(test.expect.stringContaining('one')));
    await namespace.release('mode: sick');
    await test.expect
      .poll(async () => JSON.stringify(await fixture.center.instances('dev')))
      .toContain('--health 1 of 2 exited with 1');
    test
      .expect(contents())
      .toEqual(['{\n  "mode": "sick"\n}\n', test.expect.stringMatching(/^"?mode"?: "?sick/)]);
  });
}
