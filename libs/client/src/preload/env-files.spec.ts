import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { namedEnvFiles } from './env-files.js';

describe('the files of a start command', () => {
  it('are those of --env-file and of dotenv, and are empty unless they are readable files', () => {
    const folder = mkdtempSync(join(tmpdir(), 'env-files-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((name) => {
      writeFileSync(join(folder, name), `NAME=${name}`);
      return join(folder, name);
    });
    const missing = join(folder, 'missing');
    const files = namedEnvFiles({
      execArgv: [
        `--env-file=${a}`,
        '--env-file',
        b!,
        `--env-file-if-exists=${missing}`,
        `--env-file=${folder}`,
      ],
      argv: ['node', 'main.js', `dotenv_config_path=${c}`],
      env: { DOTENV_CONFIG_PATH: d },
    });
    expect([...files].map(([path, values]) => [path, values['NAME']])).toEqual([
      [a, 'a'],
      [b, 'b'],
      [missing, undefined],
      [folder, undefined],
      [c, 'c'],
      [d, 'd'],
    ]);
  });
});
